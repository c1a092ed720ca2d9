import type { Output } from '../queries.ts';
import type { Period, PointRow } from './period.ts';

export type Operation = Pick<
	Output<'operations'>['rows'][number],
	'service' | 'operation' | 'kind'
>;

/** The labels of the calls between two processes. `caller` is empty if the callee does not know it. */
type RemoteCall = Pick<Operation, 'service' | 'operation'> & { readonly caller: string };

type Visit = (point: PointRow, operation: Operation) => void;

const otherOperation: Operation = { service: 'other', operation: 'other', kind: 'server' };
const otherCall: RemoteCall = { service: 'other', operation: 'other', caller: 'other' };

/**
 * Visits each call of a period once. A call between two processes counts as its caller saw it, because the callee may
 * never have got it, or have responded too late. The callee's side counts only for callers that send no telemetry.
 *
 * @param visit Gets one object for each operation.
 * @param visitCallee Gets all points of the callee's side, whose process has run the operation.
 */
export async function readCalls(period: Period, visit: Visit, visitCallee?: Visit): Promise<void> {
	const operations = new Map<string, Operation>();
	const byLabels = new Map<object, Operation>();
	const operationOf = (labels: Operation | RemoteCall): Operation =>
		byLabels.getOrInsertComputed(labels, () => {
			const { service, operation, kind } = { kind: 'server' as const, ...labels };
			const key = JSON.stringify([service, operation, kind]);
			return operations.getOrInsert(key, { service, operation, kind });
		});
	const callers = new Map<Operation, Set<string>>();
	await period.readDerived('operations', otherOperation, (point, labels) => {
		const operation = operationOf(labels);
		visitCallee?.(point, operation);
		visit(point, operation);
	});
	await period.readDerived('sent', otherCall, (point, call) => {
		const operation = operationOf(call);
		callers.getOrInsertComputed(operation, () => new Set([''])).add(call.caller);
		visit(point, operation);
	});
	await period.readDerived('served', otherCall, (point, call) => {
		const operation = operationOf(call);
		visitCallee?.(point, operation);
		if (!callers.get(operation)?.has(call.caller)) visit(point, operation);
	});
}
