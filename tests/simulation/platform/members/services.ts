import { type App, app, service } from 'flotilla';
import { aggregate, type Versioned } from 'flotilla/event-sourcing';
import { z } from 'zod';
import { CardState, Letters, Members, Signed } from './contracts.ts';

type State = z.output<typeof CardState>;

const sql = 'create table names (id text primary key, person text not null, name text)';
const letters = service(
	Letters,
	{ needs: { members: Members }, migrations: [{ name: 'names', sql }] },
	() => ({
		on: {
			members: {
				signed: ({ id, person, name }, { t }) => {
					if (id === 'poison') throw new Error(`no address for ${name}`);
					return t.run`insert into names (id, person, name) values (${id}, ${person}, ${name}) on conflict do nothing`;
				},
				forgotten: ({ person }, { t }) =>
					t.run`update names set name = null where person = ${person}`,
			},
		},
	}),
);

/** Loyalty cards. Each event of a card is worth the same points, so a state can be checked by its version. */
export function club(stamped: (card: State) => State): App {
	const Card = aggregate('card', {
		state: CardState,
		initial: { points: 0 },
		events: { signed: Signed, stamped: z.object({}) },
		evolve: { signed: (card, { name }) => stamped({ ...card, name }), stamped },
	});
	const worth = stamped({ points: 0 }).points;
	const shown = ({ state, version }: Versioned<State>) => ({ ...state, version, worth });
	const members = service(Members, { migrations: [], aggregates: [Card] }, ({ tx, read }) => ({
		commands: {
			sign: (signed, { errors }) => {
				const sign = ({ name }: State) => {
					if (name !== undefined) throw errors.taken({ name });
					return [{ signed }];
				};
				return tx((t) => Card.change(t, signed.id, sign).then(shown));
			},
			stamp: ({ id, times, expect }) => {
				const stamps = Array.from({ length: times }, () => ({ stamped: {} }));
				return tx((t) => Card.change(t, id, () => stamps, { expect }).then(shown));
			},
			forget: (person) => tx((t) => t.emit.forgotten(person)),
		},
		queries: {
			card: ({ id, version }) =>
				read((t) => Card.at(t, id, version === undefined ? undefined : { version }).then(shown)),
		},
	}));
	return app('club', [members, letters]);
}
