import wallets from '../wallets/app.ts';
import { onPostgres } from './on-postgres.ts';

export default onPostgres(wallets);
