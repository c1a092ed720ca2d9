import { durationAt, hasParent, type Shape, shapeAt } from '../batch.ts';
import { limits } from '../limits.ts';
import { type Edge, edgeBetween, needsParent } from './edges.ts';
import { type Arrival, type HeldSpans, keyOf } from './held-spans.ts';

interface Child {
	readonly traceKey: number;
	readonly shape: Shape;
	readonly durationMs: number;
}

/** Finds the edges that only parent and child together reveal. Either may arrive first. */
export class ParentEdges {
	readonly #held: HeldSpans;
	/** Children by the key of their parent, oldest first. */
	readonly #waiting = new Map<number, Child[]>();
	#waitingCount = 0;

	constructor(held: HeldSpans) {
		this.#held = held;
	}

	/** Takes spans that are held already. */
	add(spans: Arrival, found: (edge: Edge, child: Child) => void): void {
		const join = (parents: Arrival, index: number, child: Child): boolean => {
			if (keyOf(parents, index, 'trace') !== child.traceKey) return false;
			const edge = edgeBetween(shapeAt(parents, index), child.shape);
			if (edge !== undefined) found(edge, child);
			return true;
		};
		for (let index = 0; index < spans.shapeOf.length; index++) {
			if (this.#waitingCount > 0) {
				for (const child of this.#take(keyOf(spans, index, 'span'))) join(spans, index, child);
			}
			const shape = shapeAt(spans, index);
			if (!hasParent(spans, index) || !needsParent(shape)) continue;
			const key = keyOf(spans, index, 'parent');
			const child = {
				traceKey: keyOf(spans, index, 'trace'),
				shape: { ...shape, attributes: {} },
				durationMs: durationAt(spans, index),
			};
			if (this.#held.find('span', key).some((one) => join(one.spans, one.index, child))) continue;
			if (!this.#waiting.has(key)) this.#waiting.set(key, []);
			this.#waiting.get(key)?.push(child);
			this.#waitingCount++;
		}
		for (const oldest of this.#waiting.keys()) {
			if (this.#waitingCount <= limits.orphanSpans) break;
			this.#take(oldest);
		}
	}

	#take(key: number): readonly Child[] {
		const children = this.#waiting.get(key) ?? [];
		this.#waiting.delete(key);
		this.#waitingCount -= children.length;
		return children;
	}
}
