import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sources } from '../../recording/sources.ts';
import { suspectLinesOf } from './unexecuted-queries.ts';

const url = 'file:///app.ts';

function suspectsIn(code: string): readonly number[] {
	const sources = new Sources(new Map([[url, `check();\n${code}`]]), [url]);
	return suspectLinesOf(sources).map(({ line }) => line);
}

const lazyWrites = [
	'db(t).insert(seats).values({ id }).onConflictDoNothing()',
	'this.#db\n\t.update(seats)\n\t.set({ holder })\n\t.where(eq(seats.id, id))',
	'db(t).delete(seats).where(eq(seats.id, id))',
	'db(t).delete(seats)',
	'db(t).seat.updateMany({\n\twhere: { id },\n\tdata: { holder },\n})',
];

test('a write of Drizzle or Prisma is suspect unless something takes its result', () => {
	for (const write of lazyWrites) {
		for (const code of [`${write};`, `void ${write}`, `if (isFree(seat)) ${write};`])
			assert.deepEqual(suspectsIn(code), [2], code);
		for (const start of ['await ', 'return ', 'if (isFree(seat)) await ', 'const query =\n'])
			assert.deepEqual(suspectsIn(`${start}${write};`), [], start + write);
		assert.deepEqual(suspectsIn(`${write}.then(report);`), [], write);
	}
});

test('a long comment does not hide what takes the result', () => {
	const comment = '// The seat is free again.\n'.repeat(20);
	assert.deepEqual(suspectsIn(`const free = () =>\n${comment}db(t).delete(seats);`), []);
});

test('a write of Kysely is suspect without `execute`, even if it is awaited', () => {
	const write = "await db(t).deleteFrom('seats').where('id', '=', id)";
	assert.deepEqual(suspectsIn(`${write};`), [2]);
	assert.deepEqual(suspectsIn(`const result = ${write};`), [2]);
	assert.deepEqual(suspectsIn(`case 'free':\n${write};`), [3]);
	assert.deepEqual(suspectsIn(`${write}\n.$if(isOwn, narrow)\n.executeTakeFirst();`), []);
});
