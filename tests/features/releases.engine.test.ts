import { randomUUID } from 'node:crypto';
import { postgres } from '@flotilla/postgres';
import { releaseTests } from './testing-releases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';

releaseTests(
	'two instances on PostgreSQL',
	async () => {
		const prefix = `r${randomUUID().slice(0, 8)}_`;
		return [1, 2].map(() => ({ databases: postgres({ url, layout: 'schema', prefix }) }));
	},
	{ skip: url === '' && 'FLOTILLA_POSTGRES_URL is not set' },
);
