import { isDeepStrictEqual } from 'node:util';
import { type Call, FlotillaError, isFlotillaError, type Service, service } from 'flotilla';
import { bareMessage } from 'flotilla/internal';
import { authoritiesIn } from '../identity/join-token.ts';
import { Control } from './contract.ts';
import type { ControlStore } from './control-store.ts';
import { type KubernetesOptions, reviewToken } from './kubernetes.ts';

/** Serves the processes of a mesh. The schemas of the contract check each result. */
export function controlService(
	store: ControlStore,
	kubernetes: KubernetesOptions | undefined,
): Service {
	const { state, snapshots } = store;
	const join = async (token: string, publicKey: string): Promise<string> => {
		if (kubernetes === undefined || authoritiesIn(token) !== undefined)
			return state.join(token, publicKey);
		const { services, pod } = await reviewToken(token, snapshots.latest.policy.domain, kubernetes);
		return state.admit(services, publicKey, { pod });
	};
	return service(Control, () => ({
		queries: {
			async *follow(_, call) {
				for await (const change of snapshots.follow(call.signal)) {
					await respond('follow', () => state.checkJoined(processOf(call)));
					yield change as never;
				}
			},
			status: (_, call) =>
				respond('status', () => {
					state.checkJoined(processOf(call));
					return state.status as never;
				}),
		},
		commands: {
			join: ({ token, publicKey }) =>
				respond('join', async () => {
					const certificate = await store.saved(await join(token, publicKey));
					return { certificate, snapshot: snapshots.latest as never };
				}),
			renew: ({ publicKey }, call) =>
				respond('renew', () => ({ certificate: state.renew(processOf(call), publicKey) })),
			delegate: ({ services }, call) =>
				respond('delegate', () =>
					store.saved({ token: state.delegate(processOf(call), services) }),
				),
			report: (report, call) =>
				respond('report', () => {
					const isKnown = isDeepStrictEqual(state.instanceOf(processOf(call)), report.instance);
					const result = state.report(processOf(call), report);
					// Only a change of the registry is urgent. The next tick stores the rest.
					return isKnown ? result : store.saved(result);
				}),
		},
	}));
}

function processOf({ principal }: Pick<Call, 'principal'>): string {
	return principal?.subject ?? '';
}

/** Gives a rejection the name of its operation. Without it, the caller would only learn that a handler failed. */
async function respond<T>(name: string, work: () => T | Promise<T>): Promise<T> {
	try {
		return await work();
	} catch (error) {
		if (!isFlotillaError(error)) throw error;
		const details = { ...error.details, operation: `mesh@1/${name}` };
		throw new FlotillaError(error.code, bareMessage(error), { details, cause: error });
	}
}
