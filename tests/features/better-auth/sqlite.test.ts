import { tryBetterAuth } from './suite.ts';

tryBetterAuth('sqlite');
