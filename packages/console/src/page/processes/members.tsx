import type { FleetStatus } from '../../contract.ts';
import { Badge, Card } from '../view/elements.tsx';
import { count, counted } from '../view/format.ts';
import { Table } from '../view/table.tsx';

/** A card for each group, as the leader of its latest term sees it. */
export function Members({ groups }: Pick<FleetStatus, 'groups'>) {
	const leads = ({ member, leader }: FleetStatus['groups'][number]): number =>
		Number(member === leader);
	const views = groups.toSorted((a, b) => b.term - a.term || leads(b) - leads(a));
	const byGroup = Map.groupBy(views, ({ members }) =>
		members
			.map(({ address }) => address)
			.sort()
			.join(),
	);
	return (
		<>
			{[...byGroup].map(
				([key, [view, ...others]]) =>
					view && (
						<Card
							key={key}
							title={`Replicated group, as member ${view.member} sees it`}
							note={
								<>
									{view.leader === null && <Badge tone="bad">no leader</Badge>}
									{view.protocol}, term {view.term}, {count(view.decided)} decided
								</>
							}
						>
							<Table
								rows={view.members}
								keyOf={({ name }) => name}
								columns={[
									['Member', ({ name }) => <b>{name}</b>],
									['Address', ({ address }) => <code>{address}</code>],
									[
										'Role',
										({ role }) => <Badge tone={role === 'leader' ? 'good' : 'plain'}>{role}</Badge>,
									],
									[
										'Term',
										({ name }) =>
											[view, ...others].find(({ member }) => member === name)?.term ?? '–',
									],
									[
										'Lag',
										({ behind }) =>
											behind === null ? (
												<Badge tone="bad">unreachable</Badge>
											) : (
												counted(behind, 'entry', 'entries')
											),
									],
								]}
							/>
						</Card>
					),
			)}
		</>
	);
}
