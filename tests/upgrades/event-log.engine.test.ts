import { randomUUID } from 'node:crypto';
import { postgres } from '@flotilla/postgres';
import { testEarlierEventLog } from './testing-event-log.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

testEarlierEventLog(
	'PostgreSQL',
	() => postgres({ url, layout: 'schema', prefix: `e${randomUUID().slice(0, 8)}_` }),
	{ skip },
);
