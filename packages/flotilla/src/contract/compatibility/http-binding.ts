import type { HttpOperation } from '../compile-operations.ts';
import type { TokenSource } from '../http-shape.ts';

type Places = Readonly<Record<string, string>>;

/** The ways in which the HTTP binding of an operation differs from the default. */
export interface LockedBinding {
	/** `api-version: 2` */
	readonly versionHeader?: string;
	/** The places of input fields, by field: `query dry_run`, `header x-tenant`, `whole body`. */
	readonly input?: Places;
	/** The same for output fields. */
	readonly output?: Places;
	/** The sources of tokens: `authorization: token`, `cookie session`. */
	readonly credentials?: readonly string[];
	/** The requests that it accepts beyond the default: `forms`, `unknownFields`, `unknownQueryParameters`, `trailingSlash`. */
	readonly accepts?: readonly string[];
	readonly declaredErrors?: 'data';
}

const LENIENCIES = ['unknownFields', 'unknownQueryParameters', 'trailingSlash'] as const;

export function lockBinding(http: HttpOperation): LockedBinding {
	const { shape, versionHeader, otherFields } = http;
	const query = [...http.queryNames]
		.filter(([field, name]) => field !== name || otherFields !== 'query')
		.map(([field, name]) => [field, `query ${name}`]);
	const input = [...query, ...placesOf(http.headerNames, http.bodyField)];
	const output = placesOf(http.responseHeaderNames, http.responseBodyField);
	const accepts: string[] = LENIENCIES.filter((key) => shape[key] === 'ignore');
	if (http.acceptsForms) accepts.push('forms');
	for (const field of http.bracketFields ?? []) accepts.push(`brackets in '${field}'`);
	return {
		...(versionHeader && {
			versionHeader: `${versionHeader[0].toLowerCase()}: ${versionHeader[1]}`,
		}),
		...(input.length > 0 && { input: Object.fromEntries(input) }),
		...(output.length > 0 && { output: Object.fromEntries(output) }),
		...(shape.credentials && { credentials: shape.credentials.map(sourceText) }),
		...(accepts.length > 0 && { accepts }),
		...(shape.declaredErrors === 'data' && { declaredErrors: shape.declaredErrors }),
	};
}

function placesOf(headers: ReadonlyMap<string, string>, body: string | undefined): string[][] {
	const places = [...headers].map(([field, name]) => [field, `header ${name.toLowerCase()}`]);
	return body === undefined ? places : [...places, [body, 'whole body']];
}

function sourceText({ header = 'authorization', scheme = '', cookie }: TokenSource): string {
	return cookie === undefined ? `${header}: ${scheme}`.trim().toLowerCase() : `cookie ${cookie}`;
}

/**
 * Compares two bindings of an operation.
 *
 * @param isInBoth Whether both versions have a field. The comparison of schemas covers the others.
 */
export function* bindingChanges(
	old: LockedBinding,
	now: LockedBinding,
	isInBoth: (side: 'input' | 'output', field: string) => boolean,
): Iterable<{ readonly text: string; readonly isBreaking: boolean }> {
	if (old.versionHeader !== now.versionHeader) {
		const text = `version header ${old.versionHeader ?? 'none'} → ${now.versionHeader ?? 'none'}`;
		yield { text, isBreaking: old.versionHeader !== undefined };
	}
	if (old.declaredErrors !== now.declaredErrors) {
		yield {
			text: `body of errors ${old.declaredErrors ?? 'problem'} → ${now.declaredErrors ?? 'problem'}`,
			isBreaking: true,
		};
	}
	for (const side of ['input', 'output'] as const) {
		for (const field of Object.keys({ ...old[side], ...now[side] })) {
			const places = [old, now].map((one) => one[side]?.[field] ?? 'default');
			if (places[0] === places[1]) continue;
			// A field that is the whole body moves all others.
			if (!places.includes('whole body') && !isInBoth(side, field)) continue;
			yield { text: `place of ${side} '${field}' ${places.join(' → ')}`, isBreaking: true };
		}
	}
	const [before, after] = [acceptedBy(old), acceptedBy(now)];
	for (const one of before.difference(after))
		yield { text: `no longer accepts ${one}`, isBreaking: true };
	for (const one of after.difference(before)) yield { text: `accepts ${one}`, isBreaking: false };
}

function acceptedBy({ accepts = [], credentials = ['authorization: bearer'] }: LockedBinding) {
	return new Set([...accepts, ...credentials.map((source) => `tokens in '${source}'`)]);
}
