import type { Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import { type TokenSource, tokenSourcesOf } from './http-shape.ts';
import { scopesOf } from './scopes.ts';

/** The sources of the contracts that have operations for outside callers, without repetitions. */
export function tokenSourcesOfAll(contracts: readonly Contract[]): readonly TokenSource[] {
	const shapes = contracts
		.filter(({ operations }) => operations.values().some(({ auth }) => auth !== undefined))
		.map(({ definition }) => definition.http ?? {});
	const sources = (shapes.length > 0 ? shapes : [{}]).flatMap(tokenSourcesOf);
	return [...new Map(sources.map((source) => [nameOf(source), source])).values()];
}

/** The member `securitySchemes` of an OpenAPI document. */
export function securitySchemesOf(contracts: readonly Contract[]): unknown {
	return Object.fromEntries(
		tokenSourcesOfAll(contracts).map((one) => [nameOf(one), schemeOf(one)]),
	);
}

/** The member `security` of an operation: any one of its sources suffices. */
export function securityOf({ auth, http }: Operation): unknown {
	if (auth === 'public') return [];
	return tokenSourcesOf(http?.shape ?? {}).map((source) => ({ [nameOf(source)]: scopesOf(auth) }));
}

/** `bearer`, `header.x-token`, `cookie.session` */
function nameOf({ header = 'Authorization', scheme, cookie }: TokenSource): string {
	const isStandard = /^authorization$/i.test(header) && scheme !== undefined;
	const ofHeader = isStandard ? scheme : ['header', header, scheme ?? []].flat().join('.');
	const name = cookie === undefined ? ofHeader.toLowerCase() : `cookie.${cookie}`;
	return name.replaceAll(/[^\w.-]/g, (character) => `_${character.charCodeAt(0)}`);
}

function schemeOf(source: TokenSource): unknown {
	const { header = 'Authorization', scheme, cookie } = source;
	if (cookie !== undefined) return { type: 'apiKey', in: 'cookie', name: cookie };
	const name = nameOf(source);
	// Generators of clients know no other schemes.
	if (name === 'bearer' || name === 'basic') return { type: 'http', scheme: name };
	return {
		type: 'apiKey',
		in: 'header',
		name: header,
		...(scheme && { description: `\`${scheme}\`, a space and the token.`, 'x-scheme': scheme }),
	};
}
