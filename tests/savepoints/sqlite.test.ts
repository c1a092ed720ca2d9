import { test } from 'node:test';
import { checkOn } from './testing-programs.ts';

test('nested transactions keep exactly what the model keeps, on SQLite', () =>
	checkOn(undefined, 200));
