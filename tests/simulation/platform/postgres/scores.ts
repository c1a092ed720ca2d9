import scores from '../scores/app.ts';
import { onPostgres } from './on-postgres.ts';

export default onPostgres(scores);
