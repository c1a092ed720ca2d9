import media from '../lanes/app.ts';
import { onPostgres } from './on-postgres.ts';

export default onPostgres(media);
