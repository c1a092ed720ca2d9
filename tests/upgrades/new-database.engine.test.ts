import { randomUUID } from 'node:crypto';
import { postgres } from '@flotilla/postgres';
import { testNewDatabase } from './testing-new-database.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

testNewDatabase(
	'PostgreSQL',
	() => postgres({ url, layout: 'schema', prefix: `n${randomUUID().slice(0, 8)}_` }),
	{ skip },
);
