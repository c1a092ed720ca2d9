import type { TokenSource } from 'flotilla';
import { capitalized } from 'flotilla/gateway';
import { type Route, resolved, type SecurityScheme, type Source } from './document.ts';

/** The scope for an operation that needs credentials, but names no scope. */
const ANY_USER = 'user';

/** Returns `undefined` if the document says nothing. */
export function authOf(
	{ security, place }: Route,
	{ document, notes }: Source,
): string | undefined {
	const alternatives = security ?? document.security;
	if (alternatives === undefined) return undefined;
	const counts = alternatives.map((one) => Object.keys(one).length);
	if (counts.length === 0 || counts.includes(0)) return 'public';
	const [scope, ...others] = new Set(alternatives.flatMap((one) => Object.values(one).flat()));
	if (others.length > 0 || Math.max(...counts) > 1)
		notes.add(place, 'A service checks only one credential, and only the first of several scopes');
	if (scope === undefined || scope === 'public') {
		notes.add(
			place,
			`An operation that needs credentials has the scope '${ANY_USER}', which your verifier must grant`,
		);
		return ANY_USER;
	}
	return scope;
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
	return [...new Map(sources.map((source) => [JSON.stringify(source), source])).values()];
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
