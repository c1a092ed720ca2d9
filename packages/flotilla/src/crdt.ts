/**
 * CRDTs, which accept writes on every instance, also during a partition: `service(contract, { uses: [crdts] }, …)`.
 *
 * @module
 */

export {
	type Crdt,
	type CrdtCounter,
	type CrdtMap,
	type CrdtRegister,
	type CrdtSet,
	counter,
	mapOf,
	register,
	set,
} from '@flotilla/protocols/crdt';
export { crdts } from './features/crdt/feature.ts';
