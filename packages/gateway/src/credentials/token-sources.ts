import type { IncomingHttpHeaders } from 'node:http';
import { unescape as percentDecoded } from 'node:querystring';
import type { Contract, TokenSource } from 'flotilla';
import { tokenSourcesOfAll } from 'flotilla/internal';
import { cookieValue } from '../cookies.ts';
import { fixedLimits } from '../limits.ts';
import type { Verifier } from './verifier.ts';
import { organizationHeaders } from './verifier-request.ts';

interface HeaderSource {
	readonly name: string;
	/** Matches the scheme and the spaces after it. */
	readonly start: RegExp;
	readonly token: RegExp;
}

/** RFC 6750, section 2.1. */
const BEARER_TOKEN = /^[A-Za-z0-9._~+/-]+=*$/;
const ANY_TOKEN = /^[ -~]+$/;

/** The headers and cookies in which the contracts and the verifier of a gateway expect tokens. */
export class TokenSources {
	/** In lower case. */
	readonly headerNames: readonly string[];
	/** Those, and the headers that choose the tenant: a response to a caller depends on all of them. */
	readonly callerHeaderNames: readonly string[];
	readonly cookieNames: readonly string[];
	/** The scheme for `WWW-Authenticate`; `undefined` if no token comes with one. */
	readonly scheme: string | undefined;
	readonly #headers: readonly HeaderSource[];

	constructor(contracts: readonly Contract[], verify?: Verifier) {
		const sources = tokenSourcesOfAll(contracts);
		// A source without a scheme takes the whole value, so it comes after those with one.
		this.#headers = sources
			.filter(({ cookie }) => cookie === undefined)
			.toSorted((one, other) => (other.scheme?.length ?? 0) - (one.scheme?.length ?? 0))
			.map(headerSourceOf);
		this.headerNames = [...new Set(this.#headers.map(({ name }) => name))];
		this.callerHeaderNames = [...this.headerNames, ...organizationHeaders(verify?.organizations)];
		this.cookieNames = [
			...sources.flatMap(({ cookie }) => cookie ?? []),
			...(verify?.cookieNames ?? []),
		];
		this.scheme = sources.find(({ scheme }) => scheme !== undefined)?.scheme;
	}

	/** Returns the token in the headers: `undefined` if they have none, `''` if it is malformed or they have two different ones. */
	inHeaders(headers: IncomingHttpHeaders): string | undefined {
		let found: string | undefined;
		for (const name of this.headerNames) {
			const value = headers[name];
			const token = value ? this.#inHeader(name, String(value)) : undefined;
			if (token !== undefined) found = found === undefined || found === token ? token : '';
		}
		return found;
	}

	/** Returns the token in the first cookie that has one, decoded as most servers encode it. `''` if it is malformed. */
	inCookies({ cookie }: IncomingHttpHeaders): string | undefined {
		for (const name of this.cookieNames) {
			const value = cookieValue(cookie, name)?.replace(/^"(.*)"$/, '$1');
			if (value) return wellFormed(percentDecoded(value), ANY_TOKEN);
		}
		return undefined;
	}

	#inHeader(wanted: string, value: string): string | undefined {
		for (const { name, start, token } of this.#headers) {
			const match = name === wanted ? start.exec(value) : null;
			if (match !== null) return wellFormed(value.slice(match[0].length), token);
		}
		return undefined;
	}
}

function headerSourceOf({ header = 'authorization', scheme }: TokenSource): HeaderSource {
	return {
		name: header.toLowerCase(),
		// Without a space after the scheme, the match leaves an empty token.
		start: scheme === undefined ? /^/ : new RegExp(`^${RegExp.escape(scheme)}(?: +|\\b.*)`, 'i'),
		token: scheme?.toLowerCase() === 'bearer' ? BEARER_TOKEN : ANY_TOKEN,
	};
}

function wellFormed(token: string, form: RegExp): string {
	return token.length <= fixedLimits.tokenLength && form.test(token) ? token : '';
}
