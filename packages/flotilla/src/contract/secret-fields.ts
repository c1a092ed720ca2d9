import type { Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { type Issue, unescaped } from './schema.ts';
import { knownFields } from './unknown-fields.ts';

/**
 * `service()` calls it, because a page that imports a contract stores nothing.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: `secret` is no list of fields of its output.
 */
export function checkSecretFields({ operations }: Contract): void {
	for (const { address, output, secret } of operations.values()) {
		const isField = (name: string): boolean => knownFields(output?.json ?? {}).has(name);
		if (!Array.isArray(secret) || !secret.every(isField))
			throwInvalidContract(`${address} is invalid: \`secret\` must list fields of its output.`);
	}
}

/**
 * Returns the issues of an output without a word about its secret fields. Some validators quote the value that they
 * reject, and the issues end in logs, spans and failed work.
 */
export function withoutSecrets({ secret }: Operation, issues: readonly Issue[]): readonly Issue[] {
	if (secret.length === 0) return issues;
	return issues.map((issue) => {
		const [, field] = issue.path.split('/');
		if (field !== undefined && !secret.includes(unescaped(field))) return issue;
		// The keys of a record below the field are secret too.
		const path = field === undefined ? '' : `/${field}`;
		return { path, message: 'does not match its schema; the value is secret' };
	});
}
