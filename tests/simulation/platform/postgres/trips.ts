import agency from '../trips/app.ts';
import { onPostgres } from './on-postgres.ts';

export default onPostgres(agency);
