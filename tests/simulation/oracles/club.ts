// A correct app whose planted bugs show outside of plain columns: in responses, deadlines, external requests and memory.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const None = z.object({});
const Token = z.object({ token: z.string() });
const Purse = z.object({ gold: z.int(), silver: z.int() });
const Member = Purse.extend({
	phase: z.string(),
	untilMs: z.int(),
	isPaid: z.int(),
	token: z.string().optional(),
});
const Phase = z.object({ id: z.string(), phase: z.string() });

const Club = contract('club', {
	version: 1,
	queries: {
		show: { output: Member, auth: 'public' },
		purse: { output: Purse, auth: 'public' },
	},
	commands: {
		renew: { auth: 'public' },
		token: { output: Token, auth: 'public' },
		win: { output: z.object({ result: z.string() }), auth: 'public' },
		change: { auth: 'public' },
		pay: { errors: { paid: None }, auth: 'public' },
		charge: {},
		play: { auth: 'public' },
		move: { input: z.object({ phase: z.enum(['begun', 'ended']) }), auth: 'public' },
	},
	events: { moved: { data: Phase, key: 'id' } },
});

const Board = contract('board', {
	version: 1,
	queries: { current: { output: Phase, auth: 'public' } },
});

const MONTH_MS = 30 * 86_400_000;

const clubSql = `
	create table member (
		until_ms bigint not null, token text, is_won bigint not null, is_paid bigint not null,
		gold bigint not null, silver bigint not null, phase text not null
	);
	insert into member values (0, null, 0, 0, 100, 0, 'planned');`;

const post = (path: string, key: string) =>
	fetch(`https://bank.example/${path}`, { method: 'POST', headers: { 'idempotency-key': key } });

const club = service(
	Club,
	{ needs: { self: Club }, migrations: [{ name: '0001', sql: clubSql }] },
	({ read, tx }) => {
		const show = () => read((t) => t.one(Member)`select * from member`);
		return {
			queries: { show, purse: () => show() },
			commands: {
				renew: async () => {
					await tx(async (t) => {
						const { untilMs } = await t.one(Member)`select * from member`;
						await t.run`update member set until_ms = ${Math.max(untilMs, Date.now()) + MONTH_MS}`;
					});
				},
				token: async () => {
					const { token = crypto.randomUUID() } = await show();
					return tx(async (t) => {
						await t.run`update member set token = ${token} where token is null`;
						return t.one(Token)`select token from member`;
					});
				},
				win: async () => {
					const Won = z.object({ isWon: z.int() });
					const { isWon } = await read((t) => t.one(Won)`select is_won from member`);
					if (isWon === 1) return { result: 'gone' };
					return tx(async (t) => {
						const { changes } = await t.run`update member set is_won = 1 where is_won = 0`;
						return { result: changes === 1 ? 'won' : 'just missed' };
					});
				},
				change: async () => {
					await tx(async (t) => {
						await t.run`update member set gold = gold - 1, silver = silver + 10`;
					});
				},
				pay: async (_, { commandId, errors }) => {
					if ((await show()).isPaid === 1) throw errors.paid({});
					await tx(async (t) => {
						const { changes } = await t.run`update member set is_paid = 1 where is_paid = 0`;
						if (changes === 0) throw errors.paid({});
						t.enqueue.self.charge(undefined, { jobKey: commandId });
					});
				},
				charge: async (_, { commandId }) => void (await post('charges', commandId)),
				move: ({ phase }) =>
					tx(async (t) => {
						await t.run`update member set phase = ${phase}`;
						t.emit.moved({ id: 'game', phase });
					}),
				play: () =>
					tx(async (t) => {
						t.emit.moved({ id: 'game', phase: 'begun' });
						t.emit.moved({ id: 'game', phase: 'ended' });
					}),
			},
		};
	},
);

const boardSql = `
	create table board (id text primary key, phase text not null);
	insert into board values ('game', 'planned');`;

const board = service(
	Board,
	{ needs: { club: Club }, migrations: [{ name: '0001', sql: boardSql }] },
	({ read }) => ({
		queries: { current: () => read((t) => t.one(Phase)`select * from board`) },
		on: { club: { moved: ({ phase }, { t }) => t.run`update board set phase = ${phase}` } },
	}),
);

export default app('club', [club, board]);
