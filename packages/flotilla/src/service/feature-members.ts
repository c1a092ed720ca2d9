import type { Logger } from '../call/logger.ts';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { TransactionPart, TransactionRun } from '../work/transaction-part.ts';
import type { FeatureInstance } from './feature.ts';
import { missingFeature, optionalMembers } from './optional-features.ts';
import type { Service } from './service.ts';

/**
 * Adds the members of features to an environment. Reading a member of a built-in feature that the service does not use
 * throws, so a service that destructures its environment fails at the start.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: two features add the same member.
 */
export function extendEnvironment(
	service: string,
	environment: Record<string, unknown>,
	added: readonly (object | undefined)[],
): object {
	for (const members of added) {
		const taken = Object.keys(members ?? {}).find((name) => environment[name] !== undefined);
		if (taken !== undefined) {
			const message = `A feature adds \`${taken}\` to the environment of '${service}', which already has it. Rename the member.`;
			throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
		}
		Object.assign(environment, members);
	}
	for (const [member, feature] of optionalMembers('environment')) {
		if (member in environment) continue;
		Object.defineProperty(environment, member, {
			get: () => {
				throw missingFeature(service, member, feature);
			},
		});
	}
	return environment;
}

/**
 * Stands in for the transaction members of built-in features that a service does not use, such as `t.fence`. Join it
 * first, so that a feature's own member of the same name replaces it.
 */
export function missingTransactionMembers({
	contract,
	uses,
}: Service): TransactionPart | undefined {
	const missing = [...optionalMembers('transaction')]
		.filter(([, feature]) => !uses.some(({ name }) => name === feature.name))
		.map(([member, feature]) => [
			member,
			() => {
				throw missingFeature(contract.name, `t.${member}`, feature);
			},
		]);
	if (missing.length === 0) return undefined;
	const run: TransactionRun = { members: Object.fromEntries(missing), isFallback: true };
	return { begin: () => run };
}

/** Adds the members from a feature's `transactionOf` to each transaction of a service. */
export function transactionMembers(
	service: Service,
	feature: FeatureInstance,
	log: Logger,
): TransactionPart {
	const report = (error: unknown): void =>
		log.error("an 'afterCommit' callback of a feature failed", { error: stringOf(error) });
	return {
		begin(_context, _session, t, nesting) {
			const callbacks: (() => unknown)[] = [];
			const afterCommit = (callback: () => unknown): void => {
				nesting.noteWork();
				callbacks.push(callback);
			};
			return {
				members: feature.transactionOf?.(service, { ...t, afterCommit }) ?? {},
				savepoint() {
					const { length } = callbacks;
					return () => void callbacks.splice(length);
				},
				committed() {
					// The transaction has committed, so a failing callback must not fail it.
					for (const callback of callbacks) Promise.try(callback).catch(report);
				},
			};
		},
	};
}
