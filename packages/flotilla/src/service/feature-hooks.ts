import { FlotillaError } from '../errors/flotilla-error.ts';
import { editDistance } from '../errors/nearest.ts';
import type { OptionNames } from '../errors/unknown-options.ts';
import type { FeatureInstance } from './feature.ts';

const hooks: OptionNames<FeatureInstance> = {
	handlers: true,
	admin: true,
	failedWork: true,
	'~skipSagaTime': true,
	'~health': true,
	fileServers: true,
	environmentOf: true,
	clientOf: true,
	transactionOf: true,
	implementationMembers: true,
	implemented: true,
	middleware: true,
	load: true,
	start: true,
	ready: true,
	drain: true,
	close: true,
};

/**
 * Rejects a function whose name is one edit away from a hook that the feature lacks. Other members are the feature's own.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function rejectMisspeltHooks(feature: string, instance: FeatureInstance): void {
	// A short name is one edit away from ordinary words: `read`, `ready`.
	const missing = Object.keys(hooks).filter((hook) => hook.length > 5 && !(hook in instance));
	for (const [name, member] of Object.entries(instance)) {
		if (typeof member !== 'function' || name in hooks) continue;
		const meant = missing.find((hook) => editDistance(name.toLowerCase(), hook.toLowerCase()) <= 1);
		if (meant === undefined) continue;
		const message = `The feature '${feature}' has a member '${name}', which is never called. Did you mean '${meant}'?`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
}
