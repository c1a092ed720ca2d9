import { limits } from '../../limits.ts';
import { type Result, useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Facts, Loaded, Notice } from '../view/elements.tsx';
import { count } from '../view/format.ts';
import { BulkActions } from './bulk.tsx';
import { Locks, Transactions } from './coordination.tsx';
import { FailedWork } from './failed-work.tsx';
import { JobFinder, SagaFinder } from './finder.tsx';
import { ItemView } from './item.tsx';
import { Jobs, Readers } from './queues.tsx';
import { SagaList, SagaView } from './sagas.tsx';

const listed = ({ length }: readonly unknown[]): string =>
	length < limits.resultRows ? `${length}` : `${length} or more`;

const FINDERS = new Map([
	['sagas', SagaFinder],
	['jobs', JobFinder],
]);

export function WorkPage() {
	const { id, service, shard, kind, list = '' } = parameters.value;
	if (id && kind) return <ItemView {...{ kind, id, service, shard }} />;
	if (id) return <SagaView id={id} service={service} />;
	const View = FINDERS.get(list) ?? Overview;
	return (
		<>
			<BulkActions />
			<View />
		</>
	);
}

function Overview() {
	return <Loaded from={useQuery('work', {})}>{(work) => <AllWork {...work} />}</Loaded>;
}

function AllWork(work: Result<'work'>) {
	const { asked, unreachable, truncated } = work;
	const { readers, failed, jobs, sagas, transactions, locks } = work;
	if (asked === 0)
		return (
			<p class="card empty">
				The console reaches no process. For an app on other machines, set FLOTILLA_ADMIN_ADDRESS and
				FLOTILLA_ADMIN_TOKEN.
			</p>
		);
	return (
		<>
			{unreachable.length > 0 && (
				<Notice tone="warn">
					Work may be missing. No response from: {unreachable.join('; ')}.
				</Notice>
			)}
			{truncated.length > 0 && (
				<Notice tone="warn">
					Only the first {limits.resultRows} {truncated.join(' and ')} are shown. To see all, use
					“Find” or the command line.
				</Notice>
			)}
			<Facts
				look="tiles"
				of={{
					'Waiting events': count(readers.reduce((sum, { waiting }) => sum + waiting, 0)),
					'Failed work': <span class={failed.length > 0 ? 'ink bad' : ''}>{listed(failed)}</span>,
					Jobs: listed(jobs),
					'Open sagas': listed(sagas.filter(({ isOpen }) => isOpen)),
					'Transactions in doubt': new Set(transactions.map(({ id }) => id)).size,
				}}
			/>
			{failed.length > 0 && <FailedWork {...work} />}
			{transactions.length > 0 && <Transactions {...work} />}
			{sagas.length > 0 && <SagaList {...work} />}
			<Jobs {...work} />
			<Readers {...work} />
			{locks.length > 0 && <Locks {...work} />}
		</>
	);
}
