import { noPostgres } from '../orm/empty-database.ts';
import { tryBetterAuth } from './suite.ts';

tryBetterAuth('postgres', { skip: noPostgres });
