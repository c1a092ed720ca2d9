import type { HttpOperation } from './compile-operations.ts';

/** The part of a request that carries a field of the input. `whole body`: the body is the value of the field. */
export type FieldPlace =
	'path' | 'query' | 'header' | 'If-Match' | 'cookie' | 'whole body' | 'body';

/** Returns the place of a field. */
export function placeOf(http: HttpOperation, field: string): FieldPlace {
	if (http.pathFields.includes(field)) return 'path';
	if (http.headerNames.has(field)) return 'header';
	if (field === http.matchField) return 'If-Match';
	if (field === http.cookieField) return 'cookie';
	if (field === http.bodyField) return 'whole body';
	return http.queryNames.has(field) ? 'query' : http.otherFields;
}
