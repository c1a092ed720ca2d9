import { Badge, Card, ServiceName } from '../view/elements.tsx';
import { duration } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { Lanes, type Stretch } from './lanes.tsx';
import { FIRST_ROWS, type Work } from './queues.tsx';

export function Transactions({ transactions }: Work) {
	const oldest = transactions.toSorted((a, b) => b.ageMs - a.ageMs);
	const stretches = (parts: Work['transactions']) =>
		parts.flatMap(({ service, coordinator, ageMs }, place): Stretch[] => {
			const prepared: Stretch = {
				service,
				label: `prepared for ${duration(ageMs)}`,
				time: [-ageMs, 0],
				look: 'waiting',
			};
			return place > 0
				? [prepared]
				: [{ ...prepared, service: coordinator, label: 'owes the decision' }, prepared];
		});
	return (
		<Card
			title="Transactions in doubt"
			note={
				<span>
					The oldest ones. If a coordinator is lost for good:{' '}
					<code>flotilla transactions decide</code>
				</span>
			}
		>
			{[...Map.groupBy(oldest, ({ id }) => id)].slice(0, FIRST_ROWS).map(([id, parts]) => (
				<div key={id}>
					<h3 class="padded">
						<code>{id}</code>
					</h3>
					<Lanes stretches={stretches(parts)} />
				</div>
			))}
		</Card>
	);
}

export function Locks({ locks }: Work) {
	return (
		<Card title="Locks and elections">
			<Table
				rows={locks.toSorted((a, b) => b.waiters.length - a.waiters.length)}
				first={FIRST_ROWS}
				keyOf={({ service, shard, kind, name, tenant }) =>
					JSON.stringify([service, shard, kind, name, tenant])
				}
				columns={[
					[
						'Name',
						({ name, kind, tenant }) => (
							<>
								{name} <Badge>{kind}</Badge> {tenant && <Badge>{`tenant ${tenant}`}</Badge>}
							</>
						),
					],
					['Service', ({ service, shard }) => <ServiceName name={service} shard={shard} />],
					['Holder', ({ holder }) => <code>{holder.instance}</code>],
					['Fencing token', ({ holder }) => holder.token || '–'],
					['Lease ends in', ({ holder }) => duration(holder.ttlMs)],
					[
						'Waiters, in order',
						({ waiters }) => <code>{waiters.map(({ instance }) => instance).join(', ')}</code>,
					],
				]}
			/>
		</Card>
	);
}
