import { FlotillaError } from 'flotilla';
import { nearest } from 'flotilla/internal';
import { Policy, Rule } from './schemas.ts';

/** Allows one service to use another. Without `operations` and `events`, it allows all operations and the events. */
export interface MeshRule {
	/** The calling service; `gateway` for external requests, `*` for all. */
	readonly from: string;
	/** The called service, in any version; `*` for all. */
	readonly to: string;
	/** The names of the operations that it may call. */
	readonly operations?: readonly string[];
	/** Whether it may subscribe to the events of `to`, and read their log. */
	readonly events?: true;
	/**
	 * Whether these calls may name a principal without a token of the gateway. Jobs and sagas need it, because they outlive
	 * that token. The caller can then name any user.
	 */
	readonly vouches?: true;
}

/** The rules of a mesh, as plain data. */
export interface MeshPolicy {
	/** The trust domain, such as `shop.internal`. Every name in a certificate belongs to it. */
	readonly domain: string;
	/** At most 10,000 rules. A call needs one, unless a service calls itself. */
	readonly allow: readonly MeshRule[];
	/** Whole percentages of calls by service and release: `{ products: { stable: 95, next: 5 } }`. */
	readonly split?: Readonly<Record<string, Readonly<Record<string, number>>>>;
	/** The names of apps that have no contract. */
	readonly external?: readonly string[];
	/** With `false`, a call without a rule passes and is counted. Default: `true`. */
	readonly enforce?: boolean;
}

/** The name of the gateway in rules and certificates. */
export const gatewayName = 'gateway';

/**
 * Defines the rules of a mesh. The control plane and the exporters also compare its names with the contracts.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: lists the mistakes.
 * @example
 * export default mesh({ domain: 'shop.internal', allow: [{ from: 'gateway', to: '*' }] });
 */
export function mesh(policy: MeshPolicy): MeshPolicy {
	const { data, error } = Policy.safeParse(policy);
	if (error === undefined) return data;
	throw policyError(
		error.issues.map((issue) => {
			const place = issue.path.join('.') || 'mesh()';
			if (issue.code !== 'unrecognized_keys') return `${place}: ${issue.message}.`;
			const { shape } = issue.path.length === 0 ? Policy : Rule;
			return `${place}: ${unknownName('field', issue.keys[0] ?? '', Object.keys(shape))}`;
		}),
	);
}

/** Describes a misspelt name. */
export function unknownName(kind: string, name: string, known: readonly string[]): string {
	const hint = known.length === 0 ? '' : ` Did you mean '${nearest(name, known)}'?`;
	return `there is no ${kind} '${name}'.${hint}`;
}

/** The most mistakes that an error lists. */
export const mistakesReported = 10;

export function policyError(mistakes: readonly string[]): FlotillaError {
	const list = mistakes.slice(0, mistakesReported).join('\n  ');
	const message = `The policy of the mesh is rejected as a whole:\n  ${list}`;
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
