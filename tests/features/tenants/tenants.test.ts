import { reopenWithTenants } from './earlier-data.ts';
import { tryEveryFeature } from './rules.ts';

tryEveryFeature('sqlite');
reopenWithTenants('sqlite');
