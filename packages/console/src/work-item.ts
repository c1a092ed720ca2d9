import {
	type AdminCallOptions,
	type AdminConnection,
	adminClient,
	JobsAdmin,
	SagasAdmin,
	WorkAdmin,
} from 'flotilla/admin';
import type { ShownInput, WorkItem, WorkPlace } from './contract.ts';
import { Lists } from './work.ts';

const HIDDEN = '(secret)';

/** Reads a job in any state, or other work whose last attempt has failed. */
export async function readItem(
	app: AdminConnection,
	{ service, shard, kind, id }: WorkPlace,
	isOperator: boolean,
): Promise<{ item: WorkItem | null; unreachable: string[] }> {
	const lists = new Lists();
	const at = (page: AdminCallOptions) => ({ ...page, service, shard });
	const readJob = async () => {
		const [job] = await lists.all(service, (page) =>
			adminClient(JobsAdmin, app).show({ id }, at(page)),
		);
		if (job === undefined) return undefined;
		const nextAttemptAtMs = job.state === 'failed' ? undefined : job.dueAtMs;
		return { ...job, name: job.command, payload: job.input, nextAttemptAtMs };
	};
	const readOther = async () =>
		(
			await lists.all(service, (page) => adminClient(WorkAdmin, app).show({ kind, id }, at(page)))
		)[0];
	const found = await (kind === 'job' ? readJob() : readOther());
	const unreachable = [...lists.unreachable];
	if (found === undefined) return { item: null, unreachable };
	const { name, state, attempts, error, nextAttemptAtMs, traceId, payload } = found;
	const input = await shownInput(app, {
		service,
		payload,
		isOperator,
		isRaw: kind === 'connector',
	});
	const item = { service, shard: found.shard, kind, id, name, state, attempts, error };
	return { item: { ...item, nextAttemptAtMs, traceId, input }, unreachable };
}

/** Reads a saga with its journal. */
export async function readSaga(
	app: AdminConnection,
	{ id, service }: { readonly id: string; readonly service?: string | undefined },
	isOperator: boolean,
) {
	const [saga] = await new Lists().all('sagas', (page) =>
		adminClient(SagasAdmin, app).show({ id }, { ...page, service }),
	);
	if (saga === undefined) return null;
	const input = await shownInput(app, { service: saga.service, payload: saga.input, isOperator });
	return { ...saga, input };
}

interface Payload {
	readonly service: string;
	readonly payload: unknown;
	readonly isOperator: boolean;
	/** Whether it has an unparsed message, whose fields are inside of a text. */
	readonly isRaw?: boolean;
}

/** An input is withheld unless the app has said which of its fields are secret. */
async function shownInput(
	app: AdminConnection,
	{ service, payload, isOperator, isRaw }: Payload,
): Promise<ShownInput> {
	if (payload === undefined) return {};
	if (!isOperator) return { withheld: 'Only operators see inputs.' };
	const responses = await new Lists().all(service, (page) =>
		adminClient(WorkAdmin, app).secrets({}, { ...page, service }),
	);
	if (responses.length === 0) {
		return {
			withheld: `${service} does not say which fields are secret. Use \`flotilla work show\`.`,
		};
	}
	const secrets = responses.flatMap(({ fields }) => fields);
	const hide = (name: string, value: unknown): unknown => {
		const hasSecret =
			isRaw && typeof value === 'string' && secrets.some((one) => value.includes(one));
		return hasSecret || secrets.includes(name) ? HIDDEN : value;
	};
	return { json: JSON.stringify(payload, hide, 2) };
}
