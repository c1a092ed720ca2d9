import scores from '../scores/next.ts';
import { onPostgres } from './on-postgres.ts';

export default onPostgres(scores);
