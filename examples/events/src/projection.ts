// One service takes votes. Another one derives a table from them, and lets voters read their own writes.
import { contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { withFleet } from './with-fleet.ts';

const Vote = z.object({ choice: z.string() });
const Token = z.object({ token: z.string() });
const Count = Vote.extend({ votes: z.int() });

const Polls = contract('polls', {
	version: 1,
	commands: { vote: { input: Vote, output: Token } },
	events: { voted: { data: Vote, key: 'choice' } },
});
const Results = contract('results', {
	version: 1,
	queries: { list: { input: Token, output: z.array(Count) } },
});

const polls = service(Polls, { migrations: [] }, ({ tx }) => ({
	commands: {
		vote: (vote) =>
			tx((t) => {
				t.emit.voted(vote);
				return { token: t.token() };
			}),
	},
}));

const needs = { polls: Polls };

const tally = projection('tally', {
	version: 1,
	tables: { counts: { columns: 'choice text primary key, votes bigint not null' } },
	from: needs,
	on: {
		polls: {
			voted: ({ choice }, { t, tables }) => t.run`
				insert into ${tables.counts} as counts values (${choice}, 1)
				on conflict (choice) do update set votes = counts.votes + 1`,
		},
	},
});

const results = service(Results, { needs, migrations: [], projections: [tally] }, ({ read }) => ({
	queries: {
		list: ({ token }) =>
			read((t) => t.all(Count)`select * from ${tally.tables.counts} order by choice`, {
				after: token,
			}),
	},
}));

await withFleet([polls, results], async (fleet) => {
	for (const choice of ['tea', 'coffee', 'tea']) {
		const { token } = await fleet.client(Polls).vote({ choice });
		const counts = await fleet.client(Results).list({ token });
		console.log(counts.map((count) => `${count.choice} ${count.votes}`).join(', '));
	}
});
