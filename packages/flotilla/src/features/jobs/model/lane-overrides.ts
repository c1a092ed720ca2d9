import { laneKeys, laneOf, type Operation } from '../../../contract/compile-operations.ts';
import type { Contract } from '../../../contract/contract.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { nearest } from '../../../errors/nearest.ts';
import { checkLane } from '../../../service/check-lane.ts';
import { bareMessage } from '../../../transport/error-body.ts';

/** The option `lanes` of a process: by the names of commands, such as `mailer.send`. */
export type LaneOverrides = Readonly<Record<string, LaneOptions>>;

/** The name of a command in all its versions. */
export function laneName({ service, name }: Operation): string {
	return `${service}.${name}`;
}

/** The same from an address: `mailer@1/send` becomes `mailer.send`. */
export function laneNameOf(address: string): string {
	return address.replace(/@\d+\//, '.');
}

export function commandsOf(contracts: readonly Contract[]): readonly Operation[] {
	return contracts
		.flatMap(({ operations }) => [...operations.values()])
		.filter(({ kind }) => kind === 'command');
}

/** The options of the contract, and over them those of the operator. */
export function laneOptionsOf(command: Operation, overrides: LaneOverrides): LaneOptions {
	return { ...command.lane, ...laneOf(overrides[laneName(command)] ?? {}) };
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function checkLaneOverrides(overrides: LaneOverrides, contracts: readonly Contract[]): void {
	const names = commandsOf(contracts).map(laneName);
	for (const [name, options] of Object.entries(overrides)) {
		if (!names.includes(name)) {
			throw invalid(
				`'lanes' names '${name}', which is no command of the app. Did you mean '${nearest(name, names)}'?`,
			);
		}
		if (typeof options !== 'object' || options === null) {
			throw invalid(`'lanes.${name}' must be an object, such as { concurrency: 4 }.`);
		}
		const unknown = Object.keys(options).find((key) => !laneKeys.includes(key));
		if (unknown !== undefined) {
			throw invalid(
				`'lanes.${name}' has no '${unknown}'. Did you mean '${nearest(unknown, laneKeys)}'?`,
			);
		}
		try {
			checkLane(`'lanes.${name}'`, options);
		} catch (error) {
			throw invalid(bareMessage(error as FlotillaError));
		}
	}
}

function invalid(message: string): FlotillaError {
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
