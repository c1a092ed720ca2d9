/**
 * Projections, tables that are derived from events: `service(contract, { projections: [sales] }, …)`.
 *
 * @module
 */

export type {
	Projecting,
	Projection,
	ProjectionDefinition,
	ProjectionTable,
} from './features/projections/definition.ts';
export { projections } from './features/projections/feature.ts';
export { creationScripts } from './features/projections/generation-store.ts';
export { projection } from './features/projections/projection.ts';
// For tools that read the tables of projections directly, such as the simulator.
export {
	projectionsNamed,
	replacePlaceholders,
	storedName,
} from './features/projections/table-names.ts';
