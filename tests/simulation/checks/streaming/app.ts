// A correct app: rentals of videos. Tests plant a bug by replacing a piece of this file.
import { app, service } from 'flotilla';
import { Billing, Plans, Players } from './contracts.ts';
import { Provider } from './provider.ts';

const migrationsOf = (sql: string) => [{ name: '0001', sql }];

const plansOptions = {
	needs: { billing: Billing, players: Players },
	migrations: [],
};

const plans = service(Plans, plansOptions, ({ call, saga }) => ({
	commands: {
		rent: (rental, { errors }) =>
			saga(async (s) => {
				await s.step('charge', () => call.billing.charge(rental), {
					compensateWith: ({ billing }) => billing.refund(rental),
				});
				await s.step('grant', () => call.players.grant(rental), {
					compensateWith: ({ players }) => players.revoke(rental),
				});
				await s.step('slot', () => call.players.takeSlot(rental), {
					compensateWith: ({ players }) => players.freeSlot(rental),
				});
				throw errors.declined({});
			}),
	},
}));

const provider = new Provider();

const billing = service(Billing, { migrations: [] }, () => ({
	commands: {
		ping: () => {},
		charge: async ({ id }, { commandId }) => {
			if (!(await provider.charge(id, commandId))) throw new Error('The charge has failed.');
		},
		refund: async ({ id }, { commandId }) => {
			const isRefunded = await provider.refund(id, commandId);
			if (!isRefunded) throw new Error('The refund has failed.');
		},
	},
}));

const playersOptions = {
	migrations: migrationsOf(`
		create table licences (rental_id text not null);
		create table slots (rental_id text primary key, state text not null)`),
};

const players = service(Players, playersOptions, ({ tx }) => ({
	commands: {
		grant: ({ id }) => tx(async (t) => void (await t.run`insert into licences values (${id})`)),
		revoke: ({ id }) =>
			tx(async (t) => void (await t.run`delete from licences where rental_id = ${id}`)),
		takeSlot: ({ id }) =>
			tx(async (t) => {
				await t.run`insert into slots values (${id}, 'taken') on conflict (rental_id) do update set state = 'taken'`;
			}),
		freeSlot: ({ id }) =>
			tx(async (t) => void (await t.run`update slots set state = 'free' where rental_id = ${id}`)),
	},
}));

export default app('streaming', [plans, billing, players]);
