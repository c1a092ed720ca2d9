// A correct service with many kinds of things. Each has a command that adds one, and a query that needs its id.
import { type App, app, contract, service } from 'flotilla';
import { z } from 'zod';

const KINDS = 80;

const Empty = z.object({});
const kinds = Array.from({ length: KINDS }, (_, index) => ({
	name: `Kind${index}`,
	field: `kind${index}Id`,
	Id: z.object({ [`kind${index}Id`]: z.string() }),
}));

const Things = contract('things', {
	version: 1,
	commands: Object.fromEntries(kinds.map(({ name, Id }) => [`add${name}`, { output: Id }])),
	queries: Object.fromEntries(
		kinds.map(({ name, Id }) => [`get${name}`, { input: Id, errors: { notFound: Empty } }]),
	),
});

interface Failing {
	readonly errors: { notFound(data: Record<string, never>): Error };
}

const migrations = [{ name: '0001', sql: 'create table things (kind text, id text primary key)' }];

const things = service(Things, { migrations }, ({ read, tx }) => ({
	commands: Object.fromEntries(
		kinds.map(({ name, field }) => [
			`add${name}`,
			() =>
				tx(async (t) => {
					const id = crypto.randomUUID();
					await t.run`insert into things values (${name}, ${id})`;
					return { [field]: id };
				}),
		]),
	),
	queries: Object.fromEntries(
		kinds.map(({ name, field }) => [
			`get${name}`,
			async (input: Record<string, unknown>, { errors }: Failing) => {
				const id = String(input[field]);
				const rows = await read(
					(t) => t.all(Empty)`select id from things where kind = ${name} and id = ${id}`,
				);
				if (rows.length === 0) throw errors.notFound({});
			},
		]),
	),
}));

const wide: App = app('wide', [things]);
export default wide;
