import type { CommandDefinition, TokenSource } from 'flotilla';
import { capitalized } from 'flotilla/internal';
import {
	type OpenApi,
	type Route,
	resolved,
	type SecurityScheme,
	type Source,
} from './document.ts';

/** The scope for an operation that needs credentials, but names no scope. */
const ANY_USER = 'user';

/** Returns `undefined` if the document says nothing. Callers need the first alternative that has scopes. */
export function authOf({ security, place }: Route, source: Source): CommandDefinition['auth'] {
	const { document, notes, hasKindsOfCallers } = source;
	const alternatives = security ?? document.security;
	if (alternatives === undefined) return undefined;
	if (isPublic(alternatives)) return 'public';
	const chosen = alternatives.find((one) => scopesIn([one]).length > 0);
	const scopes = scopesIn(chosen ? [chosen] : []);
	if (chosen && alternatives.some((one) => scopesIn([one]).join() !== scopes.join()))
		notes.add(place, 'A service allows only the first way of access that has scopes');
	const accepted = alternatives.filter((one) =>
		scopesIn([one]).every((scope) => scopes.includes(scope)),
	);
	// The verifier gets a token without its scheme. With one scope for all, that of a user would open what needs an admin's key.
	const isSchemeNeeded =
		accepted.every((one) => Object.keys(one).length > 1) ||
		(hasKindsOfCallers && (chosen === undefined || isGrantedByOthers(scopes, accepted, source)));
	const own = isSchemeNeeded ? scopeOfSchemes(accepted) : chosen ? undefined : ANY_USER;
	if (own !== undefined)
		notes.add(
			place,
			`An operation that needs credentials has the scope '${own}', which your verifier must grant`,
		);
	const [first = ANY_USER, ...others] = own === undefined ? scopes : [own, ...scopes];
	return others.length === 0 ? first : [first, ...others];
}

/** Whether a scheme that an operation does not accept has a scope of the same name. */
function isGrantedByOthers(
	scopes: readonly string[],
	accepted: Alternatives,
	{ document, routes }: Source,
): boolean {
	const schemes = accepted.flatMap(Object.keys);
	return routes
		.flatMap(({ security = document.security ?? [] }) => security.flatMap(Object.entries))
		.some(
			([scheme, others]) =>
				!schemes.includes(scheme) && scopes.some((scope) => others.includes(scope)),
		);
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

/** A scope may be called `public`, which `auth` reserves. */
function scopesIn(alternatives: Alternatives): readonly string[] {
	const scopes = alternatives.flatMap((one) => Object.values(one).flat());
	return [...new Set(scopes.map((scope) => (scope === 'public' ? 'scope:public' : scope)))];
}

/** Such as `scheme:adminKey`, `scheme:app+key` for both, and `scheme:cookie|token` for either. */
function scopeOfSchemes(alternatives: Alternatives): string {
	const names = alternatives.map((one) =>
		Object.keys(one).toSorted().map(encodeURIComponent).join('+'),
	);
	return `scheme:${[...new Set(names)].toSorted().join('|')}`;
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
