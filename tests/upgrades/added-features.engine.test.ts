import { randomUUID } from 'node:crypto';
import { postgres } from '@flotilla/postgres';
import { type Engine, testChangingFeatures, testEarlierRelease } from './testing-releases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const twoInstances: Engine = async () => {
	const prefix = `r${randomUUID().slice(0, 8)}_`;
	return [1, 2].map(() => ({
		databases: postgres({ url, layout: 'schema', prefix }),
		transport: { listen: { host: '127.0.0.1', port: 0 }, token: 'the token of this test' },
	}));
};

testChangingFeatures('two instances on PostgreSQL', twoInstances, { skip });
testEarlierRelease('two instances on PostgreSQL', twoInstances, { skip });
