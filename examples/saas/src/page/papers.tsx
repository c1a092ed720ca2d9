import { useApi, useLive } from '@flotilla/react';
import { Webhooks } from '@flotilla/webhooks/contract';
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { Papers as Contract, type Piece } from '../papers-contract.ts';

export function Papers(): ReactNode {
	const papers = useApi(Contract);
	// A colleague, an MCP client or a job may add a paper too.
	const list = useQuery({ ...papers.list.queryOptions(), refetchInterval: 3_000 });
	const upload = useMutation({
		...papers.upload.mutationOptions(),
		onSuccess: () => list.refetch(),
	});
	// A browser has six connections to a server with HTTP/1.1, so only one review is open.
	const [chosen, choose] = useState<string>();
	const waiting = list.data?.papers.filter(({ summary }) => summary === null) ?? [];
	const open = waiting.find(({ id }) => id === chosen) ?? waiting[0];
	return (
		<>
			<h2>Papers for review</h2>
			<form action={(form) => upload.mutate({ paper: form.get('paper') as File })}>
				<label>
					A text file <input name="paper" type="file" accept="text/*" required />
				</label>
				<button type="submit" disabled={upload.isPending}>
					Upload
				</button>
			</form>
			<p role="alert">{(upload.error ?? list.error)?.message}</p>
			{list.data?.papers.map(({ id, name, summary }) => (
				<article key={id} aria-label={name}>
					<h3>{name}</h3>
					{summary !== null && <p>Published: {summary}</p>}
					{id === open?.id && <Review id={id} />}
					{summary === null && id !== open?.id && (
						<button type="button" onClick={() => choose(id)}>
							Show the review
						</button>
					)}
				</article>
			))}
		</>
	);
}

/** The stream resumes after a lost connection, and begins again if the model's request was repeated. */
function Review({ id }: { id: string }): ReactNode {
	const papers = useApi(Contract);
	const queryClient = useQueryClient();
	const decide = useMutation(papers.decide.mutationOptions());
	const { data: pieces = [], error } = useLive(
		papers.follow,
		{ id },
		{
			reduce: (earlier: readonly Piece[] = [], batch) => [
				...(batch.reset ? [] : earlier),
				...batch.pieces,
			],
			onValue: ({ state }) =>
				state === 'completed' && void queryClient.invalidateQueries({ queryKey: papers.list.key }),
		},
	);
	const last = pieces.at(-1);
	return (
		<>
			<p>{pieces.filter((piece) => typeof piece === 'string').join('')}</p>
			{typeof last === 'object' && (
				<>
					<p>Publish it as “{last.summary}”?</p>
					{[true, false].map((approved) => (
						<button
							key={`${approved}`}
							type="button"
							onClick={() => decide.mutate({ id, request: last.request, approved })}
						>
							{approved ? 'Publish' : 'Decline'}
						</button>
					))}
				</>
			)}
			<p role="alert">{(decide.error ?? error)?.message}</p>
		</>
	);
}

export function Endpoints(): ReactNode {
	const webhooks = useApi(Webhooks);
	const list = useQuery(webhooks.listEndpoints.queryOptions());
	const create = useMutation({
		...webhooks.createEndpoint.mutationOptions(),
		onSuccess: () => list.refetch(),
	});
	if (list.error?.code === 'FLOTILLA_FORBIDDEN') return null;
	return (
		<>
			<h2>Webhooks for published papers</h2>
			{list.data?.items.map(({ id, url, state }) => (
				<p key={id}>
					{url}: {state}
				</p>
			))}
			<form action={(form) => create.mutate({ url: String(form.get('url')) })}>
				<label>
					URL <input name="url" type="url" required />
				</label>
				<button type="submit">Add</button>
			</form>
			<p role="alert">{create.error?.message}</p>
		</>
	);
}
