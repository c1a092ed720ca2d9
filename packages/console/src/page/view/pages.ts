import type { FunctionComponent } from 'preact';
import { AlertsPage } from '../alerts/alerts-page.tsx';
import { AuditPage } from '../audit/audit-page.tsx';
import { FaultsPage } from '../faults/faults-page.tsx';
import { LogsPage } from '../logs/logs-page.tsx';
import { MapPage } from '../map/map-page.tsx';
import { MeshPage } from '../mesh/mesh-page.tsx';
import { MetricsPage } from '../metrics/metrics-page.tsx';
import { ProcessesPage } from '../processes/processes-page.tsx';
import { RunsPage } from '../runs/runs-page.tsx';
import { TracesPage } from '../traces/traces-page.tsx';
import { WorkPage } from '../work/work-page.tsx';
import type { IconName } from './icon.tsx';

export interface Page {
	readonly name: IconName;
	readonly title: string;
	/** Opens it, after `g`. */
	readonly key: string;
	readonly View: FunctionComponent;
	/** Whether the time range applies. */
	readonly hasRange?: true;
}

export const pages: readonly [Page, ...Page[]] = [
	{ name: 'map', title: 'Map', key: 'm', View: MapPage, hasRange: true },
	{ name: 'traces', title: 'Traces', key: 't', View: TracesPage, hasRange: true },
	{ name: 'logs', title: 'Logs', key: 'l', View: LogsPage, hasRange: true },
	{ name: 'metrics', title: 'Metrics', key: 'e', View: MetricsPage, hasRange: true },
	{ name: 'processes', title: 'Processes', key: 'p', View: ProcessesPage },
	{ name: 'work', title: 'Work', key: 'w', View: WorkPage },
	{ name: 'alerts', title: 'Alerts', key: 'a', View: AlertsPage, hasRange: true },
	{ name: 'runs', title: 'Runs', key: 'r', View: RunsPage },
	{ name: 'mesh', title: 'Mesh', key: 's', View: MeshPage },
	{ name: 'faults', title: 'Break it', key: 'b', View: FaultsPage, hasRange: true },
	{ name: 'audit', title: 'Audit log', key: 'u', View: AuditPage },
];
