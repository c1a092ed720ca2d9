import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import type { SqlRow, SqlValue } from 'flotilla/engine';
import { z } from 'zod';
import type { RecordedStatement } from '../recording/records.ts';
import { shapeOf } from '../recording/statements/sql-shape.ts';
import { Aliases } from './aliases.ts';

const Id = z.object({ id: z.int() });
const { operations } = contract('staff', {
	version: 1,
	commands: {
		addPerson: { output: Id },
		addTeam: { output: Id },
		promote: { input: Id },
		dissolve: { input: Id },
		praise: { input: z.object({ hero: z.int() }) },
	},
});

/** Reports a call with one statement. */
function call(aliases: Aliases, name: string, input: unknown, rows: readonly SqlRow[] = []) {
	return (strings: readonly string[], ...values: readonly SqlValue[]): void => {
		const run = { kind: 'command', address: `staff@1/${name}`, input };
		const [statement, transaction] = [
			{ strings, values },
			{ service: 'staff', run },
		];
		const recorded = { statement, transaction, rows, shape: shapeOf(strings) };
		aliases.returned(recorded as unknown as RecordedStatement);
	};
}

function withPeople(): Aliases {
	const aliases = new Aliases([...operations.values()]);
	call(aliases, 'addPerson', undefined, [
		{ id: 1 },
	])`insert into people default values returning id`;
	return aliases;
}

test('a field is named after the thing that the creator of its rows returns', () => {
	const aliases = withPeople();
	for (const hero of [1, 2])
		call(aliases, 'praise', { hero })`select * from people where id = ${hero}`;
	assert.deepEqual([...aliases.names], [['hero', 'hero_person_id']]);
});

test('the field `id` keeps its name', () => {
	const aliases = withPeople();
	call(aliases, 'addTeam', undefined, [
		{ id: 2 },
	])`insert into teams select max(id) + 1 from people returning id`;
	for (const id of [1, 2]) {
		call(aliases, 'promote', { id })`update people set level = 2 where id = ${id}`;
		call(aliases, 'dissolve', { id })`delete from teams where id = ${id}`;
	}
	assert.equal(aliases.names.size, 0);
});

test('without a creator, it is named after its column', () => {
	const aliases = new Aliases([...operations.values()]);
	for (const hero of [1, 2])
		call(aliases, 'praise', { hero })`insert into praises (member_id) values (${hero})`;
	assert.deepEqual([...aliases.names.values()], ['hero_member_id']);
});
