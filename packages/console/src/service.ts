import { type QueryName, queries, type Store } from '@flotilla/opentelemetry/queries';
import { type Principal, type Service, service } from 'flotilla';
import type { AuditLog } from './audit-log.ts';
import { type AuditEntry, Console } from './contract.ts';
import type { Faults } from './faults.ts';
import { Mesh } from './mesh.ts';
import { ask, type LocalProcess, Survey } from './processes.ts';
import { readWork, SagaJournal } from './work.ts';

interface ConsoleParts {
	readonly store: Store;
	readonly processes: () => Promise<readonly LocalProcess[]>;
	readonly audit: AuditLog;
	/** `undefined` if no supervisor would bring a process back. */
	readonly faults: Faults | undefined;
}

interface CommandCall {
	readonly commandId: string;
	readonly principal: Principal | undefined;
	readonly errors: Readonly<Record<'refused' | 'unknown', (entry: AuditEntry) => Error>>;
}

interface Decision {
	readonly process: string;
	readonly action: string;
	/** The thing in the process, if not the process itself. */
	readonly thing?: string;
	/** Returns the reason if it has changed nothing. */
	readonly apply: (process: LocalProcess) => Promise<string | undefined> | string | undefined;
}

const NO_FAULTS = 'Only the processes of `flotilla up` can be broken.';

/** Implements the API as a service like any other. */
export function consoleService(parts: ConsoleParts): Service {
	const { store, processes, audit, faults } = parts;
	const decide = (call: CommandCall, decision: Decision) => audited(parts, call, decision);
	return service(Console, { migrations: [] }, () => ({
		queries: {
			...queriesOf(store),
			trace: async (input) => ({ trace: await store.trace(input) }),
			work: async () => readWork(new Survey(await processes())),
			saga: async ({ id }) => {
				const survey = new Survey(await processes());
				const [saga = null] = await survey.rows(
					`/sagas/one?${new URLSearchParams({ id })}`,
					SagaJournal,
				);
				return { saga };
			},
			mesh: async () => {
				const survey = new Survey(await processes());
				const [mesh = null] = await survey.rows('/mesh', Mesh);
				return { mesh, unreachable: [...survey.unreachable] };
			},
			faults: async () => ({
				rows: (faults ? await processes() : []).map(({ name, processId }) => ({
					process: name,
					processId,
					fault: faults?.of(name),
				})),
			}),
			audit: async ({ cursor }) => audit.list(cursor),
		},
		commands: {
			decideEvent: ({ process, service, reader, key, action }, call) =>
				decide(call, {
					process,
					action,
					thing: `key ${key} from ${service} to ${reader}`,
					apply: post(`/events/${action}`, { service, reader, key }),
				}),
			decideJob: ({ process, id, action }, call) =>
				decide(call, {
					process,
					action,
					thing: `job ${id}`,
					apply: post(`/jobs/${action}`, { id }),
				}),
			decideSaga: ({ process, id, action }, call) =>
				decide(call, {
					process,
					action,
					thing: `saga ${id}`,
					apply: post(`/sagas/${action}`, { id }),
				}),
			beginFault: ({ process, kind, forSeconds }, call) =>
				decide(call, {
					process,
					action: kind === 'kill' ? kind : `${kind} for ${forSeconds} s`,
					apply: (found) => (faults ? faults.begin(found, kind, forSeconds * 1_000) : NO_FAULTS),
				}),
			endFault: ({ process }, call) =>
				decide(call, {
					process,
					action: 'end fault',
					apply: () => faults?.end(process) ?? NO_FAULTS,
				}),
		},
	}));
}

/** The queries that the store answers as they are. */
function queriesOf(store: Store): Omit<Store, 'mark'> {
	const names = (Object.keys(queries) as QueryName[]).filter(
		(name) => name in Console.definition.queries,
	);
	return Object.fromEntries(
		names.map((name) => [name, (input: never) => store[name](input)]),
	) as never;
}

function post(path: string, query: Record<string, string>): Decision['apply'] {
	return async (process) => {
		const changed = await ask(process, 'POST', `${path}?${new URLSearchParams(query)}`);
		return changed.length > 0 ? undefined : 'It is gone, or waits for no such decision.';
	};
}

async function audited(
	{ audit, processes }: ConsoleParts,
	{ commandId, principal, errors }: CommandCall,
	{ process, action, thing, apply }: Decision,
): Promise<AuditEntry> {
	const target = thing === undefined ? process : `${thing} in ${process}`;
	const entry = await audit.record(
		{ commandId, subject: nameOf(principal), action, target },
		async () => {
			const found = (await processes()).find(({ name }) => name === process);
			return found === undefined ? `No process '${process}' runs on this machine.` : apply(found);
		},
	);
	if (entry.outcome !== 'done') throw errors[entry.outcome](entry);
	return entry;
}

function nameOf(principal: Principal | undefined): string {
	const { subject = '', tenant } = principal ?? {};
	return tenant === undefined ? subject : `${subject} (tenant ${tenant})`;
}
