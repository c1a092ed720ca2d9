import { captureCallSite } from './call-site.ts';
import type { Members } from './members.ts';
import type { Recording } from './recording.ts';

/**
 * Notes where the app calls `db(t)` of `@flotilla/orm`, which reads the dialect of the handle. Prisma sends some statements
 * from a later tick, whose stack has no line of the app. Changes the handle itself.
 */
export function watchBindings(t: Members, { scope: { transaction } }: Recording): Members {
	if (transaction === undefined) return t;
	const { dialect } = t;
	return Object.defineProperty(t, 'dialect', {
		configurable: true,
		enumerable: true,
		get: () => {
			const last = captureCallSite();
			const { bindingSite } = transaction;
			const first = bindingSite === undefined || bindingSite.isUsed ? last : bindingSite.first;
			transaction.bindingSite = { first, last, isUsed: false };
			transaction.bindings ??= [];
			transaction.bindings.push(last);
			return dialect;
		},
	});
}
