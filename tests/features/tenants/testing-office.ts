// An app that gives each kind of id to the platform as its caller has typed it. `29348c29` ran it too: see `earlier-data.ts`.
import { type App, app, contract, service } from 'flotilla';
import { counter, crdts, mapOf } from 'flotilla/crdt';
import { aggregate } from 'flotilla/event-sourcing';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** With `tenant` or `allTenants`, the handler passes that option on. */
const Id = z.object({
	id: z.string(),
	tenant: z.string().exactOptional(),
	allTenants: z.boolean().exactOptional(),
});
const Note = Id.extend({ text: z.string() });
const Text = z.object({ text: z.string() });
const Noted = z.object({ id: z.string(), text: z.string() });
const Texts = z.array(z.string());

/** Spread into each declaration that can be for all tenants. */
interface Sharing {
	readonly allTenants?: boolean;
}

const officeOf = (sharing: Sharing) =>
	contract('office', {
		version: 1,
		queries: {
			outcome: { input: Id, output: z.string() },
			status: { input: Id, output: z.string() },
			notes: { input: Id, output: Texts },
			history: { input: Id, output: Texts },
			/** The texts or names of the events up to the one with the text `end`. An empty `id` selects all keys. */
			read: { input: Id, output: Texts },
			visits: { input: Id, output: z.object({ keys: Texts, count: z.int(), total: z.int() }) },
			projected: { output: Texts },
		},
		commands: {
			open: { input: Note, output: z.boolean() },
			fulfil: { input: Note, output: z.string() },
			pack: { input: Text, output: z.string() },
			pay: { input: Note, output: z.string() },
			cancel: { input: Id, output: z.boolean() },
			note: { input: Note, output: z.int() },
			post: { input: Noted },
			join: { input: Noted },
			forget: { input: Id },
			hold: { input: Id, output: z.number(), idempotent: true },
			visit: { input: Id, idempotent: true },
			unlist: { input: Id, idempotent: true },
			report: { input: Id, idempotent: true },
			sendReport: { input: Id },
			send: { input: Note },
			remind: { input: Note },
			both: { input: Text },
		},
		events: {
			posted: { data: Noted, key: 'id', ...sharing },
			noted: { data: Noted, key: 'id', ...sharing },
			joined: {
				data: z.object({ id: z.string(), name: z.string().optional() }),
				key: 'id',
				personal: { of: 'id', fields: ['name'] },
				...sharing,
			},
			forgotten: { data: z.object({ id: z.string() }), key: 'id', erases: true, ...sharing },
		},
	});

export const Office = officeOf({});

export const Archive = contract('archive', {
	version: 1,
	queries: { list: { output: Texts } },
	commands: { file: { input: Text } },
});

export interface OfficeOptions {
	readonly sharing?: Sharing;
	/** The archive fails at the events and jobs with these texts. */
	readonly rejected?: ReadonlySet<string>;
	/** Awaited while a lock is held. */
	readonly whileHolding?: () => Promise<void>;
	/** Gets what a job without a tenant has read from a CRDT, or the code of its error. */
	readonly onReport?: (visits: unknown) => void;
}

export function office(options: OfficeOptions = {}): App {
	const contract = officeOf(options.sharing ?? {});
	return app('office', [officeService(contract, options), archiveService(contract, options)]);
}

function officeService(Own: typeof Office, { sharing, whileHolding, onReport }: OfficeOptions) {
	const File = aggregate('file', {
		state: Texts,
		initial: [],
		events: { noted: Noted },
		evolve: { noted: (texts, { text }) => [...texts, text] },
		...sharing,
	});
	const all = projection('all', {
		version: 1,
		tables: { posts: { columns: 'text text not null' } },
		from: { self: Own },
		on: {
			self: {
				posted: ({ text }, { t, tables, tenant }) =>
					t.run`insert into ${tables.posts} values (${`${tenant}: ${text}`})`,
			},
		},
	});
	const parts = {
		needs: { archive: Archive, self: Own },
		migrations: [],
		aggregates: [File],
		projections: [all],
		uses: [crdts, locks],
	};
	return service(Own, parts, (env) => {
		const { tx, read, saga, call, crdt } = env;
		const visits = crdt('visits', mapOf(counter), sharing);
		const total = crdt('total', counter, sharing);
		return {
			queries: {
				outcome: ({ id, ...of }) => env.sagaResult.fulfil(id, of),
				status: async ({ id, ...of }) => (await env.sagaStatus(id, of))?.state ?? 'none',
				notes: ({ id, ...of }) => read(async (t) => (await File.at(t, id, undefined, of)).state),
				history: async ({ id, ...of }) => {
					const entries = await read((t) => File.history(t, id, of));
					return entries.map(({ data }) => Noted.parse(data).text);
				},
				read: async ({ id, ...of }) => {
					const texts: string[] = [];
					for await (const event of env.events({ from: 'start', ...(id && { key: id }), ...of })) {
						if (event.key !== event.data.id) throw new Error(`The key is ${event.key}.`);
						if (event.name === 'joined') texts.push(event.data.name ?? 'erased');
						else if (event.name === 'forgotten') continue;
						else if (event.data.text === 'end') break;
						else texts.push(event.data.text);
					}
					return texts;
				},
				visits: ({ id }) => ({
					keys: visits.keys(),
					count: visits.at(id).get(),
					total: total.get(),
				}),
				projected: async () => {
					const rows = await read(
						(t) => t.all(Text)`select text from ${all.tables.posts} order by text`,
						{ after: 'office:latest' },
					);
					return rows.map(({ text }) => text);
				},
			},
			commands: {
				open: ({ text, ...named }) =>
					tx(async (t) => (await t.startSaga.fulfil({ id: named.id, text }, named)).isNew),
				fulfil: ({ id, text }, { commandId }) =>
					saga(async (s) => {
						await s.step('file', () => call.archive.file({ text: `opened ${text}` }));
						const payment = await s.wait('paid', z.string());
						const packed = await s.child.pack('pack', { text }, { id: `${id}-parcel` });
						return `${commandId} ${payment} ${packed}`;
					}),
				pack: ({ text }, { commandId }) => saga(async () => `${commandId} ${text}`),
				pay: ({ id, text, ...of }) => tx((t) => t.signal(id, 'paid', text, of)),
				cancel: ({ id, ...of }) => tx((t) => t.cancelSaga(id, undefined, of)),
				note: ({ id, text, ...of }) =>
					tx(async (t) => (await File.change(t, id, () => [{ noted: { id, text } }], of)).version),
				post: (note) => tx((t) => t.emit.posted(note)),
				join: ({ id, text }) => tx((t) => t.emit.joined({ id, name: text })),
				forget: ({ id }) => tx((t) => t.emit.forgotten({ id })),
				hold: async ({ id, ...of }) => {
					await using held = await env.lock(id, { waitMs: 0, ...of });
					await whileHolding?.();
					return await tx((t) => t.fence(held).then(() => held.token));
				},
				visit: async ({ id }) => void (await Promise.all([visits.at(id).add(1), total.add(1)])),
				unlist: ({ id }) => visits.remove(id),
				report: ({ id, ...of }) => {
					try {
						onReport?.((of.tenant ? crdt('visits', mapOf(counter), of) : visits).at(id).get());
					} catch (error) {
						onReport?.(Object(error).code);
					}
				},
				sendReport: (input) => tx((t) => t.enqueue.self.report(input)),
				send: ({ id, text, ...of }) =>
					tx((t) => t.enqueue.archive.file({ text }, { key: id, ...of })),
				remind: ({ id, text }) =>
					tx((t) => t.enqueue.archive.file({ text }, { jobKey: id, delayMs: 100 })),
				both: (input) => env.atomic(() => call.archive.file(input)),
			},
		};
	});
}

function archiveService(Emitter: typeof Office, { rejected }: OfficeOptions) {
	// The table has no key, so that an effect that happens twice shows.
	const sql = 'create table files (place bigint not null, text text not null)';
	const parts = { needs: { office: Emitter }, migrations: [{ name: '0001', sql }] };
	return service(Archive, parts, ({ tx, read, currentTenant }) => {
		const file = async (t: Parameters<Parameters<typeof tx>[0]>[0], text: string) => {
			if (rejected?.has(text)) throw new Error(`${text} is rejected.`);
			await t.run`insert into files select count(*), ${`${currentTenant()}: ${text}`} from files`;
		};
		return {
			queries: {
				list: async () => {
					const rows = await read((t) => t.all(Text)`select text from files order by place`);
					return rows.map(({ text }) => text);
				},
			},
			commands: { file: ({ text }) => tx((t) => file(t, text)) },
			on: {
				office: {
					posted: ({ text }, { t }) => file(t, text),
					noted: ({ text }, { t }) => file(t, text),
					joined: ({ name = 'erased' }, { t }) => file(t, name),
					forgotten: (_, { t }) => file(t, 'forgotten'),
				},
			},
		};
	});
}
