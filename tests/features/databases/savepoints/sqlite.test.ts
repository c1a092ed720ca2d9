import { test } from 'node:test';
import { checkOn } from './testing-scripts.ts';

test('nested transactions keep exactly what the model keeps, on SQLite', () => checkOn({}, 200));
