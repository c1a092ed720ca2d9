/**
 * Stand-ins for services and resources, for tests that leave some of them out, given-when-then for aggregates, and skipping the time of sagas.
 *
 * @module
 */

export {
	type Double,
	type DoubledOperations,
	type DoubleOptions,
	double,
} from './testing/double.ts';
export { type Decided, type Given, given } from './testing/given.ts';
export {
	type DoubledMethods,
	type ResourceDouble,
	resourceDouble,
} from './testing/resource-double.ts';
export { skipSagaTime } from './testing/skip-saga-time.ts';
