import { nowMs } from '../state/time.ts';
import { Badge, Card, ServiceName } from '../view/elements.tsx';
import { duration } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { BulkButton } from './bulk.tsx';
import { Decisions, Subject } from './decisions.tsx';
import { FIRST_ROWS, failuresColumn, type Work } from './queues.tsx';

type Row = Work['failed'][number];

export function FailedWork({ failed }: Work) {
	const note = (
		<>
			Failed: waits for you. Retrying: another attempt is scheduled
			{[...new Set(failed.map(({ kind }) => kind))].map((kind) => (
				<BulkButton
					key={kind}
					label={`Retry all ${kind}s`}
					list="work"
					action="retry"
					filter={{ kind }}
				/>
			))}
		</>
	);
	return (
		<Card title="Failed work" note={note}>
			<Table
				rows={failed}
				first={FIRST_ROWS}
				keyOf={({ service, shard, kind, id }) => `${service} ${shard} ${kind} ${id}`}
				columns={[
					['Kind', ({ kind }) => kind],
					['Name, id and last error', (row) => <Subject {...row} />],
					['Service', ({ service, shard }) => <ServiceName name={service} shard={shard} />],
					['State', stateOf],
					failuresColumn,
					['Actions', (row) => <Decisions {...row} />],
				]}
			/>
		</Card>
	);
}

function stateOf({ state, nextAttemptAtMs = 0 }: Row) {
	const waitMs = nextAttemptAtMs - nowMs();
	return (
		<Badge tone={state === 'failed' ? 'bad' : 'warn'}>
			{waitMs > 0 ? `${state} in ${duration(waitMs)}` : state}
		</Badge>
	);
}
