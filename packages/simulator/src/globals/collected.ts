import type { Patches } from './patch.ts';
import { inside } from './run.ts';

/**
 * Hides garbage collection from processes: weak references keep their target, and finalisers never
 * run. The language allows both.
 */
export function patchCollected(patches: Patches): void {
	const held = new WeakMap<object, WeakKey>();
	const RealWeakRef = WeakRef;
	patches.value(
		globalThis,
		'WeakRef',
		new Proxy(RealWeakRef, {
			construct(target, args, newTarget) {
				const reference = Reflect.construct(target, args, newTarget) as object;
				if (inside() !== undefined) held.set(reference, args[0] as WeakKey);
				return reference;
			},
		}),
	);
	patches.virtual(FinalizationRegistry.prototype, 'register', () => {});
}
