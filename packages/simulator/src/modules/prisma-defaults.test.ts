import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejectStatefulPrismaDefaults } from './prisma-defaults.ts';

const check = (field: string) => () =>
	rejectStatefulPrismaDefaults(
		'class.ts',
		`import * as runtime from "@prisma/client/runtime/client"\n"inlineSchema": ${JSON.stringify(`model A {\n${field}\n}`)},`,
	);

test('a client of Prisma is rejected only if a default keeps state', () => {
	for (const generator of ['cuid()', 'cuid(2)', 'nanoid(8)', 'uuid(7)']) {
		assert.throws(check(`id String @default(${generator})`), /a seed would not replay/);
	}
	check('id String @default(uuid()) // Once @default(cuid())')();
});
