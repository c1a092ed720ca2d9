import type { ShownInput, WorkItem, WorkPlace } from '../../contract.ts';
import { useQuery } from '../state/api.ts';
import { linkTo } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Card, ErrorText, Facts, Loaded, Notice, ServiceName } from '../view/elements.tsx';
import { duration } from '../view/format.ts';
import { Decisions } from './decisions.tsx';

/** The page of a job, or of other failed work but a saga. */
export function ItemView(place: Record<keyof WorkPlace, string | undefined>) {
	return (
		<Loaded from={useQuery('item', place)}>
			{({ item, unreachable }) =>
				item ? (
					<WholeItem {...item} />
				) : (
					<p class="card empty">
						{unreachable.length > 0
							? `No response from: ${unreachable.join('; ')}.`
							: 'It no longer waits: it has succeeded, or was discarded.'}
					</p>
				)
			}
		</Loaded>
	);
}

function WholeItem(item: WorkItem) {
	const { name, id, kind, service, shard, state, attempts, error, traceId } = item;
	const waitMs = (item.nextAttemptAtMs ?? 0) - nowMs();
	return (
		<>
			<div class="subject">
				<h2>{name}</h2>
				<code class="quiet">{id}</code>
				{traceId && (
					<a class="button" href={linkTo('traces', { id: traceId })}>
						Trace
					</a>
				)}
				{traceId && (
					<a class="button" href={linkTo('logs', { traceId })}>
						Logs
					</a>
				)}
				<Decisions {...item} />
			</div>
			<Facts
				look="tiles"
				of={{
					Kind: kind,
					From: <ServiceName name={service} shard={shard} />,
					State: state,
					'Next try in': waitMs > 0 ? duration(waitMs) : undefined,
					'Failures in a row': attempts,
				}}
			/>
			{error && (
				<Notice tone="bad">
					<b>Its last error:</b>
					<ErrorText text={error} />
				</Notice>
			)}
			<InputCard {...item.input} />
		</>
	);
}

export function InputCard({ json, withheld }: ShownInput) {
	return (
		<Card title="Input" note={json && 'Secret fields are hidden'}>
			{json ? <pre class="padded input">{json}</pre> : <p class="empty">{withheld ?? 'None.'}</p>}
		</Card>
	);
}
