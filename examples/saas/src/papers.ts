import { approval, durableModel, durableTools, textDeltas } from '@flotilla/ai';
import { Webhooks } from '@flotilla/webhooks/contract';
import { isStepCount, streamText, tool } from 'ai';
import { service } from 'flotilla';
import { bucket } from 'flotilla/bucket';
import type { StoredFile } from 'flotilla/files';
import { z } from 'zod';
import { ModelSettings, modelOf } from './model.ts';
import { Paper, Papers } from './papers-contract.ts';

const sql = `create table papers (
	tenant text not null, id text not null, name text not null, summary text, added_at_ms bigint not null,
	primary key (tenant, id));
create index papers_by_age on papers (tenant, added_at_ms)`;

const options = {
	migrations: [{ name: '0001-papers', sql }],
	uses: [bucket],
	needs: { self: Papers, webhooks: Webhooks },
	settings: ModelSettings,
};

const instructions =
	'Tell the user in one sentence what this paper is about. Then publish it with a short summary.';
const Summary = z.object({ summary: z.string().max(500) });
const readBytesMax = 20_000;
const weekMs = 7 * 86_400_000;

export const papers = service(Papers, options, (environment) => {
	const { bucket, call, read, requireTenant, saga, sagaStream, settings, tx } = environment;
	const model = modelOf(settings);

	/** The row, the file and the review commit together, or none of them does. */
	const add = (id: string, paper: StoredFile) =>
		tx(async (t) => {
			await t.run`
				insert into papers (tenant, id, name, added_at_ms) values (${requireTenant()}, ${id}, ${paper.name}, ${Date.now()})`;
			await t.bucket.put(id, paper);
			await t.startSaga.review({ id }, { id });
			return { id };
		});

	const beginningOf = async (id: string): Promise<string> => {
		const paper = (await bucket.get(id)) as StoredFile;
		const length = Math.min(paper.sizeBytes, readBytesMax);
		return new Response(await bucket.open(paper, { offset: 0, length })).text();
	};

	return {
		queries: {
			list: () =>
				read(async (t) => ({
					papers: await t.all(Paper)`
						select id, name, summary from papers where tenant = ${requireTenant()} order by added_at_ms desc, id limit 100`,
				})),
			content: async ({ id }, { errors }) => {
				const paper = await bucket.get(id);
				if (paper === undefined) throw errors.notFound({ id });
				return paper;
			},
			follow: ({ id, token }) => sagaStream.review(id, { token }),
		},
		commands: {
			upload: ({ paper }, { commandId }) => add(commandId, paper),
			write: async ({ name, text }, { commandId }) =>
				add(commandId, await bucket.upload(text, { name, type: 'text/plain' })),
			decide: ({ id, ...decision }) =>
				tx(async (t) => void (await t.signal(id, 'decision', decision))),
			publish: ({ id, summary }) =>
				tx(async (t) => {
					await t.run`update papers set summary = ${summary} where tenant = ${requireTenant()} and id = ${id}`;
					t.enqueue.webhooks.send({ type: 'paper.published', data: { id, summary } });
				}),
			// Each request to the model and each call of a tool is a step, so a crash repeats no finished one.
			review: ({ id }) =>
				saga(async (s) => {
					const text = await s.step('read', () => beginningOf(id), { output: z.string() });
					const publish = tool({
						description: 'Publishes the paper.',
						inputSchema: Summary,
						execute: ({ summary }) => call.self.publish({ id, summary }),
					});
					await streamText({
						model: durableModel(s, model, { pieces: textDeltas }),
						instructions,
						prompt: `The paper begins:\n${text}`,
						stopWhen: isStepCount(4),
						tools: durableTools(s, { publish }),
						toolApproval: {
							publish: approval(s, 'decision', {
								ask: ({ id: request, input }, { write }) =>
									write({ request, summary: input.summary }),
								timeoutMs: weekMs,
							}),
						},
					}).text;
				}),
		},
	};
});
