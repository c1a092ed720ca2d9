import { boundedName, type Shape } from '../batch.ts';
import type { Output, Slo } from '../queries.ts';

export type Edge = Pick<Output<'map'>['edges'][number], 'from' | 'to' | 'kind'>;

/** Whether the span is the callee's side of a call or a message. */
export function isIncoming({ kind }: Shape): boolean {
	return kind === 'server' || kind === 'consumer';
}

/** The edge of the map that a span stands for. A call with a span on both sides counts on that of the caller. */
export function edgeOf(shape: Shape): Edge | undefined {
	const { service, peer, attributes } = shape;
	const system = attributes['db.system.name'] ?? attributes['db.system'];
	if (system !== undefined) {
		const name = attributes['db.namespace'] ?? attributes['db.name'] ?? service;
		return { from: service, to: boundedName(`${name} (${system})`), kind: 'database' };
	}
	if (peer === undefined || attributes['flotilla.remote'] === true) return undefined;
	const kind = kindOf(shape);
	return isIncoming(shape) ? { from: peer, to: service, kind } : { from: service, to: peer, kind };
}

/** Whether the span is the caller's side of a call to an operation of a contract, `orders@1/place`. */
export function isSent({ kind, name, peer }: Shape): boolean {
	return (
		(kind === 'client' || kind === 'producer') && peer !== undefined && name.startsWith(`${peer}@`)
	);
}

/** Whether only its parent identifies the caller of a span, as for most external ones. */
export function needsParent(shape: Shape): boolean {
	return isIncoming(shape) && shape.peer === undefined;
}

/** The edge between two spans of which neither names the other side. */
export function edgeBetween(parent: Shape, child: Shape): Edge | undefined {
	const isCounted = !isIncoming(parent) && parent.peer !== undefined;
	if (isCounted || !needsParent(child) || parent.service === child.service) return undefined;
	return { from: parent.service, to: child.service, kind: kindOf(child) };
}

/** The SLO that a span carries in its attributes. */
export function sloOf(shape: Shape): Slo | undefined {
	const { attributes } = shape;
	const latencyMs = Number(attributes['flotilla.slo.latency_ms']);
	const target = Number(attributes['flotilla.slo.target']);
	if (!(Number.isFinite(latencyMs) && target > 0 && target < 1)) return undefined;
	const service = isIncoming(shape) ? shape.service : (shape.peer ?? shape.service);
	return { service, operation: shape.name, latencyMs, target };
}

function kindOf({ kind }: Shape): Edge['kind'] {
	return kind === 'consumer' || kind === 'producer' ? 'message' : 'call';
}
