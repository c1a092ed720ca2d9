import type { Alert, Slo } from '@flotilla/opentelemetry/queries';
import { useQuery } from '../state/api.ts';
import { linkTo, parameters } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Badge, Card, Loaded, Meter, Notice } from '../view/elements.tsx';
import { count, duration, percent, time } from '../view/format.ts';
import { Pager, Table } from '../view/table.tsx';

const NOTICES_MAX = 3;

const promised = ({ target, latencyMs }: Slo): string =>
	`${Number((target * 100).toFixed(4))} % within ${duration(latencyMs)}`;
const metricsOf = ({ service, operation }: Slo) => (
	<a href={linkTo('metrics', { service, operation })}>{operation}</a>
);
const exampleOf = ({ traceId }: Alert) =>
	traceId && <a href={linkTo('traces', { id: traceId })}>See a trace</a>;

const reachedOf = ({ reached, calls, badCalls = 0 }: Alert) => (
	<>
		{percent(reached)}
		{calls !== undefined && (
			<div class="quiet">
				{count(badCalls)} of {count(calls)} failed or late
			</div>
		)}
	</>
);

/** The SLOs that are missed now. */
export function OpenAlerts() {
	const open = useQuery('alerts', {}).value?.rows.filter(({ untilMs }) => untilMs === undefined);
	return (
		<>
			{open?.slice(0, NOTICES_MAX).map((alert) => (
				<Notice key={alert.id} tone="bad">
					<b>{alert.operation}</b> has missed its SLO ({promised(alert)}) since{' '}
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
			<Card title="Missed SLOs">
				<Loaded from={alerts}>
					{({ rows, next }) => (
						<>
							<Table
								rows={rows}
								keyOf={({ id }) => id}
								empty="No SLO was missed in this time."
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
									['SLO', promised],
									['Reached', reachedOf],
									[
										'Follows',
										({ follows }) =>
											follows && (
												<>
													<Badge tone="warn">{follows.kind}</Badge>{' '}
													<span class="wrapped">{follows.text}</span>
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
			<Slos />
		</>
	);
}

function Slos() {
	return (
		<Card title="SLOs" note="In the last 5 minutes">
			<Loaded from={useQuery('slos', {})}>
				{({ rows }) => (
					<Table
						rows={rows}
						keyOf={({ service, operation }) => `${service} ${operation}`}
						empty={
							<>
								No running service has an SLO. Add one in its contract:{' '}
								<code>{'slo: { latencyMs: 300, target: 0.99 }'}</code>
							</>
						}
						columns={[
							['Operation', metricsOf],
							['SLO', promised],
							['Calls', ({ calls }) => count(calls), ({ calls }) => calls],
							[
								'Reached',
								({ calls, reached, target }) =>
									calls === 0 ? (
										<span class="quiet">no calls</span>
									) : (
										<>
											{percent(reached)}
											<Meter share={reached} tone={reached < target ? 'bad' : 'good'} />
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
