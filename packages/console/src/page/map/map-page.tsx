import { OpenAlerts } from '../alerts/alerts-page.tsx';
import { useQuery } from '../state/api.ts';
import { Card, Loaded } from '../view/elements.tsx';
import { failedShare, statsColumns, Table } from '../view/table.tsx';
import { ServiceGraph, tracesOf } from './graph.tsx';
import { keyOf } from './layout.ts';

export function MapPage() {
	const loading = useQuery('map', {}, { inRange: true });
	const legend = (
		<>
			<span class="line-key">calls</span>
			<span class="line-key message">events and jobs</span>
			<span class="line-key failing">failures</span>
			<span>rate · p99</span>
		</>
	);
	return (
		<Loaded from={loading}>
			{(map) => (
				<>
					<OpenAlerts />
					<Card title="Services" note={legend}>
						{map.nodes.length > 0 ? (
							<ServiceGraph map={map} />
						) : (
							<p class="empty">
								Nothing was called in this time. Call your app, or let any OpenTelemetry process
								send to <code>{location.origin}</code>.
							</p>
						)}
					</Card>
					<Card title="Connections" note="Failing and slow ones first">
						<Table
							rows={map.edges.toSorted(
								(a, b) => failedShare(b) - failedShare(a) || b.p99Ms - a.p99Ms,
							)}
							keyOf={keyOf}
							empty="No service has called another one."
							columns={[
								[
									'Connection',
									(edge) => (
										<a href={tracesOf(edge)}>
											{edge.from} → {edge.to}
										</a>
									),
								],
								...statsColumns,
								['Kind', ({ kind }) => <span class="quiet">{kind}</span>],
							]}
						/>
					</Card>
				</>
			)}
		</Loaded>
	);
}
