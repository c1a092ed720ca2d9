import { nodeHost } from 'flotilla/engine';
import { testNewDatabase } from './testing-new-database.ts';

testNewDatabase('SQLite', () => nodeHost().databases);
