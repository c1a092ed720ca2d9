import { nodeHost } from 'flotilla/engine';
import { testEarlierEventLog } from './testing-event-log.ts';

testEarlierEventLog('SQLite', () => nodeHost().databases);
