import type { CallContext } from '../../call/call-context.ts';
import { DeclaredError } from '../../contract/declared-error.ts';
import type { ErrorCode } from '../../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { DiskLock } from '../../host/disk.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Feature } from '../../service/uses.ts';
import { utf8 } from '../consensus/bytes.ts';
import type { MachineDefinition, MachineEnvironment, StateMachineSettings } from './definition.ts';
import type { Failure, MachineCall, Outcome } from './executor.ts';
import { byzantineLimits } from './limits.ts';
import { MachineMember } from './machine-member.ts';
import type { Requests } from './requests.ts';

const failures: Readonly<Record<Failure, readonly [ErrorCode, string]>> = {
	invalid: ['FLOTILLA_INPUT_INVALID', 'does not match the contract of the other members'],
	threw: ['FLOTILLA_HANDLER_FAILED', 'failed'],
	'key-reused': ['FLOTILLA_IDEMPOTENCY_KEY_REUSED', 'had this idempotency key with another input'],
	'state-too-large': [
		'FLOTILLA_HANDLER_FAILED',
		`would make the state exceed ${byzantineLimits.stateBytes} bytes`,
	],
	'answer-too-large': [
		'FLOTILLA_OUTPUT_INVALID',
		`has a result of more than ${byzantineLimits.responseBytes} bytes`,
	],
};

/** Runs a member for each `replicatedStateMachine()` of this process, and hands its calls to the group. */
export const byzantine: Feature = feature({ name: 'byzantine', create });

function create(parts: FeatureParts): FeatureInstance<MachineEnvironment> {
	const { host, telemetry } = parts;
	const locks: DiskLock[] = [];
	const joined: (MachineDefinition & StateMachineSettings)[] = [];
	const members = new Map<string, MachineMember>();
	const join: MachineEnvironment['join'] = (definition, settings) => {
		joined.push({ ...settings, ...definition });
		return (_, call: CallContext) =>
			respond(call, (members.get(call.service) as MachineMember).requests);
	};
	return {
		environmentOf: () => ({ join }),
		async start() {
			for (const options of joined) {
				const { name } = options.contract;
				const { directory, lock } = await lockState(name, parts);
				locks.push(lock);
				members.set(name, await MachineMember.start({ ...options, host, telemetry, directory }));
			}
		},
		async close() {
			for (const member of members.values()) await member.close();
			for (const lock of locks) await lock.release();
		},
	};
}

/** Finds the state of a machine. It stays in the directory of the process that ran the machine first. */
async function lockState(
	name: string,
	{ host: { disk }, directory: own, otherDirectories = [] }: FeatureParts,
): Promise<{ readonly directory: string; readonly lock: DiskLock }> {
	const lockIn = async (parent: string) => ({
		directory: `${parent}/${name}.machine`,
		lock: await disk.lock(`${parent}/${name}.machine.lock`),
	});
	for (const directory of [own, ...otherDirectories]) {
		if (!(await disk.list(directory))?.includes(`${name}.machine`)) continue;
		try {
			return await lockIn(directory);
		} catch (error) {
			// That is the state of another member, which is running.
			if (directory === own || !isFlotillaError(error, 'FLOTILLA_LOCKED')) throw error;
		}
	}
	return lockIn(own);
}

async function respond(call: CallContext, requests: Requests): Promise<unknown> {
	const { operation, input, command } = call;
	const reject = (code: ErrorCode, predicate: string): never => {
		const details = { operation: operation.address };
		throw new FlotillaError(code, `${operation.address} ${predicate}.`, {
			effect: 'none',
			details,
		});
	};
	if (call.branch !== undefined) reject('FLOTILLA_ATOMIC_CALL', 'belongs to a machine');
	if (call.onlyRecorded) reject('FLOTILLA_UNAUTHENTICATED', 'needs a token that has not expired');
	const id = command && call.commandId;
	const text = JSON.stringify({ name: operation.name, input, id } satisfies MachineCall);
	if (utf8(text).length > byzantineLimits.callBytes) {
		reject('FLOTILLA_BODY_TOO_LARGE', `takes calls of at most ${byzantineLimits.callBytes} bytes`);
	}
	if (requests.queue.size >= byzantineLimits.queuedCalls) {
		reject('FLOTILLA_OVERLOADED', 'has too many calls that wait for the other members');
	}
	const outcome = await order(text, { call, requests });
	if ('failure' in outcome) {
		// The machine has left its state as it was.
		if (command !== undefined) command.externalEffects--;
		return reject(...failures[outcome.failure]);
	}
	if ('error' in outcome) throw new DeclaredError(operation.address, outcome.error, outcome.data);
	return outcome.output;
}

function order(
	text: string,
	{ call, requests }: { call: CallContext; requests: Requests },
): Promise<Outcome> {
	const { signal, command } = call;
	signal.throwIfAborted();
	if (command !== undefined) command.externalEffects++;
	return new Promise((responded, reject) => {
		const waiting = { call: text, onResult: responded };
		signal.addEventListener('abort', () => {
			requests.queue.delete(waiting);
			reject(signal.reason);
		});
		requests.add(waiting);
	});
}
