import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Badge, Card, Loaded } from '../view/elements.tsx';
import { time } from '../view/format.ts';
import { Pager, Table } from '../view/table.tsx';

const TONES = { done: 'good', rejected: 'plain', unknown: 'warn' } as const;

export function AuditPage() {
	return (
		<Card title="Changes" note="Made on this page or through its API">
			<Loaded from={useQuery('audit', { cursor: parameters.value.cursor })}>
				{({ rows, next }) => (
					<>
						<Table
							rows={rows}
							keyOf={({ id }) => id}
							empty="Nobody has changed anything."
							columns={[
								['Time', (row) => time(row.timeMs)],
								['By', (row) => row.subject],
								['Action', (row) => <b>{row.action}</b>],
								['Target', (row) => row.target],
								[
									'Outcome',
									(row) => (
										<>
											<Badge tone={TONES[row.outcome]}>{row.outcome}</Badge> {row.reason}
										</>
									),
								],
							]}
						/>
						<Pager next={next} />
					</>
				)}
			</Loaded>
		</Card>
	);
}
