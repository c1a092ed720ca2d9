import { test } from 'node:test';
import { checkRules } from './testing-rules.ts';

test('the plain shop on SQLite', (t) => checkRules(t));
