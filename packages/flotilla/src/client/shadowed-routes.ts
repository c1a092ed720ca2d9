import type { HttpOperation, Operation } from '../contract/compile-operations.ts';

const WHOLE_FIELD = /^\{\w+\}$/;

/**
 * Finds the operation that the gateway would call instead, because a fixed segment of its route wins against a
 * field: `/files/all` against `/files/{id}` with the id `all`.
 *
 * @param path The path of the request, with the values of its fields.
 */
export function shadowOf(
	own: HttpOperation,
	path: string,
	operations: Iterable<Operation>,
): { readonly address: string; readonly field: string } | undefined {
	if (own.pathFields.length === 0) return undefined;
	const ownSegments = own.path.split('/');
	const sent = path.split('/');
	for (const { address, http } of operations) {
		if (http?.method !== own.method) continue;
		const segments = http.path.split('/');
		const matches =
			segments.length === sent.length &&
			segments.every((segment, at) => segment === sent[at] || WHOLE_FIELD.test(segment));
		if (!matches) continue;
		// The router decides at the first segment where only one of the routes has a field.
		const deciding = ownSegments.find(
			(segment, at) => segment.includes('{') !== segments[at]?.includes('{'),
		);
		const [, field] = /\{(\w+)\}/.exec(deciding ?? '') ?? [];
		if (field !== undefined) return { address, field };
	}
	return undefined;
}
