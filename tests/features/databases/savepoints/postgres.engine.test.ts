import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { drop } from '../../../../packages/engines/postgres/src/testing-databases.ts';
import { checkOn } from './testing-scripts.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;
const skip = url === undefined && 'FLOTILLA_POSTGRES_URL is not set';

test('nested transactions keep exactly what the model keeps, in shared commits on PostgreSQL', {
	skip,
}, async (t) => {
	const prefix = `test_${randomBytes(4).toString('hex')}_`;
	t.after(async () => {
		for (const name of ['nest', 'coordinator'])
			await drop(url as string, 'schema', `${prefix}${name}`);
	});
	await checkOn({ databases: postgres({ url: url as string, layout: 'schema', prefix }) }, 400);
});
