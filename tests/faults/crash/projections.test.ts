import { test } from 'node:test';
import { scoresTest } from './scores-test.ts';

test('projections equal a replay after kill -9, and no read fails during rebuilds', () =>
	scoresTest([0.2, 0.4, 0.6]));
