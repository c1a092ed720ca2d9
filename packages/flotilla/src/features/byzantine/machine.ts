import type { Contract } from '../../contract/contract.ts';
import { copyJson, NotJson } from '../../contract/json-value.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Service } from '../../service/service.ts';
import type {
	MachineEnvironment,
	StateMachineHandlers,
	StateMachineOptions,
	StateMachineSettings,
} from './definition.ts';
import { byzantine } from './feature.ts';
import { settingsSchema } from './settings.ts';

/**
 * Implements a contract as a deterministic state machine that 4 or 7 parties run together, of which 1 or 2
 * may lie (Castro and Liskov, "Practical Byzantine Fault Tolerance", 1999). Each party runs one process with
 * its `StateMachineSettings`, and calls only that one. An input may have nearly 4 KiB, a result 16 KiB.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the contract has events, streams or upcasters, or an option is invalid.
 * @example
 * const counter = replicatedStateMachine(Counter, { protocol: 'pbft', initial: { count: 0 } }, {
 *   commands: { add: (state, { amount }) => (state.count += amount) },
 *   queries: { count: (state) => state.count },
 * });
 */
export function replicatedStateMachine<C extends Contract, State extends object>(
	contract: C,
	{ protocol, initial }: StateMachineOptions<State>,
	handlers: StateMachineHandlers<C, NoInfer<State>>,
): Service {
	const reject = (reason: string): never => {
		throw new FlotillaError(
			'FLOTILLA_SERVICE_INVALID',
			`The machine '${contract.name}' ${reason}.`,
		);
	};
	if (protocol !== 'pbft') reject(`must have the protocol 'pbft', not '${protocol}'`);
	if (Object(initial) !== initial || copyJson(initial) instanceof NotJson) {
		reject("needs a JSON object as 'initial'");
	}
	if (contract.events.size > 0) reject('cannot emit events');
	for (const { name, streaming, upcasters, secret } of contract.operations.values()) {
		if (streaming) reject(`cannot stream the result of '${name}'`);
		// Every party stores each result.
		if (secret.length > 0) reject(`cannot keep the result of '${name}' secret`);
		// Its log has no schema versions, and all parties must execute an entry alike.
		if (upcasters.length > 0) reject(`cannot upcast the input of '${name}'`);
	}
	const { commands = {}, queries = {} }: { commands?: object; queries?: object } = handlers;
	return {
		'~flotilla': 'service',
		contract,
		needs: {},
		uses: [byzantine],
		migrations: undefined,
		settings: settingsSchema(),
		isMachine: true,
		implement: ({ join, settings }: MachineEnvironment & { settings: StateMachineSettings }) => {
			const handler = join({ contract, initial, handlers: { ...commands, ...queries } }, settings);
			const all = (own: object) =>
				Object.fromEntries(Object.keys(own).map((name) => [name, handler]));
			return { commands: all(commands), queries: all(queries) };
		},
	};
}
