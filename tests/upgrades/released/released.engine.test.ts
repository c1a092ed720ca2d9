import { reopenEachRelease } from './reopen.ts';

const skip = !process.env.FLOTILLA_POSTGRES_URL && 'FLOTILLA_POSTGRES_URL is not set';

reopenEachRelease('postgres', { skip });
