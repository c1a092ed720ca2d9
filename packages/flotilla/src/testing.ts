/**
 * Stand-ins for services and resources, for tests that leave some of them out, and given-when-then for aggregates.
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
