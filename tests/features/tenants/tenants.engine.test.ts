import { reopenWithTenants } from './earlier-data.ts';
import { tryEveryFeature } from './rules.ts';

const skip = !process.env.FLOTILLA_POSTGRES_URL && 'FLOTILLA_POSTGRES_URL is not set';

tryEveryFeature('postgres', { skip });
reopenWithTenants('postgres', { skip });
