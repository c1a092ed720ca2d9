import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { checkRules } from './testing-rules.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

test('the plain shop on PostgreSQL', { skip }, async (t) => {
	const prefix = `test_${randomBytes(4).toString('hex')}_`;
	const databases = postgres({ url, layout: 'schema', prefix });
	t.after(async () => {
		const schemas = ['users', 'products', 'orders', 'payments', 'cleanup'].map(
			(name) => prefix + name,
		);
		const database = await databases.open('cleanup', { directory: '' });
		await database.exclusive((session) => session.script(`drop schema ${schemas.join()} cascade`));
		await database.close();
	});
	await checkRules(t, databases);
});
