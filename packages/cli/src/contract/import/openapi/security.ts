import type { TokenSource } from 'flotilla';
import { capitalized } from 'flotilla/gateway';
import {
	type OpenApi,
	type Route,
	resolved,
	type SecurityScheme,
	type Source,
} from './document.ts';

/** The scope for an operation that needs credentials, but names no scope. */
const ANY_USER = 'user';

/** Returns `undefined` if the document says nothing. */
export function authOf(
	{ security, place }: Route,
	{ document, notes, hasKindsOfCallers }: Source,
): string | undefined {
	const alternatives = security ?? document.security;
	if (alternatives === undefined) return undefined;
	if (isPublic(alternatives)) return 'public';
	const scopes = scopesIn(alternatives);
	if (scopes.length > 1 || alternatives.some((one) => Object.keys(one).length > 1))
		notes.add(place, 'A service checks only one credential, and only the first of several scopes');
	if (!lacksScope(alternatives)) {
		if (hasKindsOfCallers)
			notes.add(place, 'Only the scope is checked, not the security scheme that grants it');
		return scopes[0];
	}
	// The verifier gets a token without its scheme. With one scope for all, that of a user would open what needs an admin's key.
	const scope = hasKindsOfCallers ? scopeOfSchemes(alternatives) : ANY_USER;
	notes.add(
		place,
		`An operation that needs credentials has the scope '${scope}', which your verifier must grant`,
	);
	return scope;
}

/** See `Source`. */
export function hasKindsOfCallers(routes: readonly Route[], document: OpenApi): boolean {
	const kinds = routes
		.map(({ security }) => security ?? document.security ?? [])
		.filter((alternatives) => !isPublic(alternatives))
		.map(scopeOfSchemes);
	return new Set(kinds).size > 1;
}

type Alternatives = NonNullable<Route['security']>;

function isPublic(alternatives: Alternatives): boolean {
	return alternatives.length === 0 || alternatives.some((one) => Object.keys(one).length === 0);
}

function scopesIn(alternatives: Alternatives): readonly string[] {
	return [...new Set(alternatives.flatMap((one) => Object.values(one).flat()))];
}

function lacksScope(alternatives: Alternatives): boolean {
	return (scopesIn(alternatives)[0] ?? 'public') === 'public';
}

/** Such as `scheme:adminKey`, `scheme:app+key` for both, and `scheme:cookie|token` for either. */
function scopeOfSchemes(alternatives: Alternatives): string {
	const names = alternatives.map((one) =>
		Object.keys(one).toSorted().map(encodeURIComponent).join('+'),
	);
	return `scheme:${names.toSorted().join('|')}`;
}

/** The places of tokens, those that the routes use first. */
export function credentialsOf(
	routes: readonly Route[],
	{ document, notes }: Source,
): readonly TokenSource[] {
	const schemes = document.components?.securitySchemes ?? {};
	const used = routes.flatMap(({ security = document.security ?? [] }) =>
		security.flatMap(Object.keys),
	);
	const sources = [...new Set(used.length > 0 ? used : Object.keys(schemes))].flatMap((name) => {
		const source = sourceOf(resolved(document, schemes[name]) ?? { type: '' });
		if (source === undefined)
			notes.add(
				`the security scheme ${name}`,
				'Left out, because credentials must be in a header or a cookie',
			);
		if (/^authorization$/i.test(source?.header ?? '') && source?.scheme === undefined) {
			notes.add(
				`the security scheme ${name}`,
				'The token is the whole header Authorization. If a word such as Token precedes it, add `scheme` to `credentials`',
			);
		}
		return source ?? [];
	});
	const distinct = [...new Map(sources.map((source) => [JSON.stringify(source), source])).values()];
	if (distinct.length > 1)
		notes.add(
			'`credentials`',
			'Calls send their token only in the first place. Use `headers` for others',
		);
	return distinct;
}

function sourceOf({
	type,
	scheme = '',
	in: place,
	name = '',
	'x-scheme': word,
}: SecurityScheme): TokenSource | undefined {
	if (type === 'oauth2' || type === 'openIdConnect') return { scheme: 'Bearer' };
	if (type === 'http') return { scheme: capitalized(scheme) };
	if (place === 'cookie') return { cookie: name };
	return place === 'header' ? { header: name, ...(word && { scheme: word }) } : undefined;
}
