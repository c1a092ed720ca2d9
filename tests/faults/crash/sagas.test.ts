import { test } from 'node:test';
import { tripsTest } from './trips-test.ts';

test('every saga ends, and takes effect once, when its process is killed with 100 in progress', () =>
	tripsTest({ trips: 100 }));
