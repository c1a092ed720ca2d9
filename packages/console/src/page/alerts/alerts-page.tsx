import type { Alert, Objective } from '@flotilla/opentelemetry/queries';
import { useQuery } from '../state/api.ts';
import { linkTo, parameters } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Badge, Card, Loaded, Meter, Notice } from '../view/elements.tsx';
import { count, duration, percent, time } from '../view/format.ts';
import { Pager, Table } from '../view/table.tsx';

const NOTICES_MAX = 3;

const promised = ({ share, withinMs }: Objective): string =>
	`${Number((share * 100).toFixed(4))} % within ${duration(withinMs)}`;
const metricsOf = ({ service, operation }: Objective) => (
	<a href={linkTo('metrics', { service, operation })}>{operation}</a>
);
const exampleOf = ({ traceId }: Alert) =>
	traceId && <a href={linkTo('traces', { id: traceId })}>See a trace</a>;

/** The objectives that are missed now. */
export function OpenAlerts() {
	const open = useQuery('alerts', {}).value?.rows.filter(({ untilMs }) => untilMs === undefined);
	return (
		<>
			{open?.slice(0, NOTICES_MAX).map((alert) => (
				<Notice key={alert.id} tone="bad">
					<b>{alert.operation}</b> has missed its objective ({promised(alert)}) since{' '}
					{time(alert.sinceMs)}
					{alert.follows && (
						<>
							, after the {alert.follows.kind} <b>{alert.follows.text}</b>
						</>
					)}
					. {exampleOf(alert)}
				</Notice>
			))}
		</>
	);
}

export function AlertsPage() {
	const alerts = useQuery('alerts', { cursor: parameters.value.cursor }, { inRange: true });
	return (
		<>
			<Card title="Missed objectives">
				<Loaded from={alerts}>
					{({ rows, next }) => (
						<>
							<Table
								rows={rows}
								keyOf={({ id }) => id}
								empty="No objective was missed in this time."
								columns={[
									['Operation', metricsOf],
									[
										'State',
										({ untilMs }) =>
											untilMs ? <Badge>over</Badge> : <Badge tone="bad">open</Badge>,
									],
									[
										'Since',
										({ sinceMs, untilMs = nowMs() }) =>
											`${time(sinceMs)}, for ${duration(untilMs - sinceMs)}`,
									],
									['Objective', promised],
									['Reached', ({ reached }) => percent(reached)],
									[
										'Follows',
										({ follows }) =>
											follows && (
												<>
													<Badge tone="warn">{follows.kind}</Badge> {follows.text}
												</>
											),
									],
									['Example', exampleOf],
								]}
							/>
							<Pager next={next} />
						</>
					)}
				</Loaded>
			</Card>
			<Objectives />
		</>
	);
}

function Objectives() {
	return (
		<Card title="Objectives" note="In the last 5 minutes">
			<Loaded from={useQuery('objectives', {})}>
				{({ rows }) => (
					<Table
						rows={rows}
						keyOf={({ service, operation }) => `${service} ${operation}`}
						empty={
							<>
								No operation has an objective. Add one in its contract:{' '}
								<code>{'objective: { within: 300, share: 0.99 }'}</code>
							</>
						}
						columns={[
							['Operation', metricsOf],
							['Objective', promised],
							['Calls', ({ calls }) => count(calls), ({ calls }) => calls],
							[
								'Reached',
								({ calls, reached, share }) =>
									calls > 0 && (
										<>
											{percent(reached)}
											<Meter share={reached} tone={reached < share ? 'bad' : 'good'} />
										</>
									),
								({ reached }) => reached,
							],
						]}
					/>
				)}
			</Loaded>
		</Card>
	);
}
