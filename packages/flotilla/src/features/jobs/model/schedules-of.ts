import { lastingAddress } from '../../../context/identity.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { AnyImplementation, Service } from '../../../service/service.ts';
import { problemOfRetryPolicy } from '../../../work/retry-policy.ts';
import { type Schedule, scheduleId } from './schedule.ts';
import { checkNewTiming, compileTiming } from './stored-timings.ts';

/**
 * The schedules of an implementation.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function schedulesOf(
	{ contract, migrations }: Service,
	{ schedules = {} }: AnyImplementation,
): readonly Schedule[] {
	return Object.entries(schedules).flatMap(([name, timing]) => {
		if (timing === undefined) return [];
		const command = contract.operations.get(name);
		if (command?.kind !== 'command' || command.input !== undefined) {
			throw invalid(contract.name, name, 'its contract has no such command without an input');
		}
		if (migrations === undefined) {
			throw invalid(contract.name, name, 'it has no database to record the runs');
		}
		const problem = problemOfRetryPolicy(timing.retry);
		if (problem !== undefined) throw invalid(contract.name, name, problem);
		try {
			const compiled = compileTiming(timing);
			checkNewTiming(timing);
			const { service, version } = command;
			const operation = lastingAddress(command.address);
			return [
				{ id: scheduleId(name), service, operation, version, ...compiled, retry: timing.retry },
			];
		} catch (error) {
			throw invalid(contract.name, name, (error as Error).message);
		}
	});
}

function invalid(service: string, name: string, reason: string): FlotillaError {
	const message = `The service '${service}' cannot run '${name}' at certain times: ${reason}.`;
	return new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
