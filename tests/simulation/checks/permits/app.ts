// A correct app with deadlines and another server. Tests plant a bug by replacing a piece of this file.
import { app, type Reader, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Permits } from './contracts.ts';

const DAY_MS = 86_400_000;
const Permit = z.object({ state: z.string(), validUntil: z.string() });
const stored = (ms: number): string => new Date(ms).toISOString();

const sql = `
	create table permits (
		tenant text not null, id text primary key, holder text not null, state text not null, valid_until text not null);
	create table diplomas (id text primary key, permit_id text not null, score bigint not null)`;

const options = { needs: { self: Permits }, migrations: [{ name: '0001', sql }] };

const permits = service(Permits, options, ({ tx, currentTenant }) => {
	const find = (t: Reader, id: string) =>
		t.first(Permit)`select * from permits where tenant = ${currentTenant()} and id = ${id}`;
	const setState = async (t: Writer, id: string, state: string) => {
		await t.run`update permits set state = ${state} where tenant = ${currentTenant()} and id = ${id}`;
	};
	return {
		commands: {
			request: (_, { commandId: id, principal }) =>
				tx(async (t) => {
					const until = stored(Date.now() + DAY_MS);
					await t.run`insert into permits values (${currentTenant()}, ${id}, ${principal.subject}, 'open', ${until})`;
					t.enqueue.self.expire({ id }, { delayMs: DAY_MS });
					return { id };
				}),
			extend: ({ id }, { errors }) =>
				tx(async (t) => {
					const permit = await find(t, id);
					if (permit?.state !== 'open') throw errors.closed({});
					const untilMs = Date.parse(permit.validUntil) + DAY_MS;
					await t.run`update permits set valid_until = ${stored(untilMs)} where tenant = ${currentTenant()} and id = ${id}`;
					t.enqueue.self.expire({ id }, { at: new Date(untilMs) });
				}),
			expire: ({ id }) =>
				tx(async (t) => {
					const due = await find(t, id);
					if (due?.state !== 'open' || due.validUntil > stored(Date.now() + 60_000)) return;
					await setState(t, id, 'expired');
				}),
			withdraw: ({ id }, { errors }) =>
				tx(async (t) => {
					if ((await find(t, id))?.state !== 'open') throw errors.closed({});
					await setState(t, id, 'withdrawn');
				}),
			grade: ({ id, score }, { errors }) =>
				tx(async (t) => {
					const graded = await find(t, id);
					if (graded === undefined) throw errors.notFound({});
					if (graded.state !== 'open' && graded.state !== 'passed') throw errors.closed({});
					await setState(t, id, 'passed');
					t.emit.graded({ id, score });
				}),
			revoke: ({ id }, { errors }) =>
				tx(async (t) => {
					if ((await find(t, id)) === undefined) throw errors.notFound({});
					await setState(t, id, 'revoked');
				}),
			print: async ({ id }) => {
				const headers = { 'idempotency-key': id };
				await fetch('https://print.example/orders', { method: 'POST', headers });
			},
		},
		on: {
			self: {
				graded: async ({ id, score }, { t, id: diplomaId }) => {
					const { changes } =
						await t.run`update diplomas set score = ${score} where permit_id = ${id}`;
					if (changes > 0) return;
					await t.run`insert into diplomas values (${diplomaId}, ${id}, ${score})`;
					t.enqueue.self.print({ id: diplomaId });
				},
			},
		},
	};
});

export default app('permits', [permits]);
