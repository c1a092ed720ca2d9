import { OpenAlerts } from '../alerts/alerts-page.tsx';
import { CallCharts } from '../metrics/call-charts.tsx';
import { useTimeline } from '../metrics/chart.tsx';
import { OperationChoice } from '../metrics/operation-choice.tsx';
import { type Result, useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Action } from '../view/action.tsx';
import { Badge, Card, Loaded } from '../view/elements.tsx';
import { Choice } from '../view/filters.tsx';
import { duration } from '../view/format.ts';
import { Table } from '../view/table.tsx';

type Target = Result<'faults'>['rows'][number];

const USUAL_SECONDS = '30';
const FAULTS = [
	{ kind: 'delay', label: 'Delay', effect: 'Each operation that runs there waits 500 ms first.' },
	{ kind: 'cut', label: 'Cut', effect: 'All its connections break, in both directions.' },
	{
		kind: 'freeze',
		label: 'Freeze',
		effect: 'The process stalls, and its connections stay open.',
	},
	{ kind: 'kill', label: 'Kill', effect: 'The process ends by SIGKILL, and a new one starts.' },
] as const;

export function FaultsPage() {
	return (
		<>
			<OpenAlerts />
			<search>
				<OperationChoice />
				<Choice
					name="seconds"
					label="A fault lasts"
					usual={USUAL_SECONDS}
					options={[5, 30, 60, 300].map(
						(seconds) => [`${seconds}`, duration(seconds * 1_000)] as const,
					)}
				/>
			</search>
			<CallCharts timeline={useTimeline()} />
			<Card title="Processes" note="Every fault ends by itself">
				<Loaded from={useQuery('faults', {}, { everyMs: 1_000 })}>
					{({ rows }) => (
						<Table
							rows={rows}
							keyOf={({ process }) => process}
							empty={
								<>
									Faults need a fleet on this machine. Start your app with <code>flotilla up</code>.
								</>
							}
							columns={[
								['Process', ({ process }) => <b>{process}</b>],
								['Process id', ({ processId }) => <span class="quiet">{processId}</span>],
								['Fault', stateOf],
								['Actions', (target) => <FaultButtons {...target} />],
							]}
						/>
					)}
				</Loaded>
			</Card>
		</>
	);
}

function stateOf({ fault }: Target) {
	if (!fault) return <span class="quiet">none</span>;
	const seconds = Math.max(0, Math.ceil((fault.untilMs - nowMs()) / 1_000));
	return (
		<Badge tone="warn">
			{fault.kind === 'kill' ? 'starts again' : `${fault.kind}, ${seconds} s left`}
		</Badge>
	);
}

function FaultButtons({ process, fault }: Target) {
	const forSeconds = Number(parameters.value.seconds ?? USUAL_SECONDS);
	if (fault?.kind === 'kill') return null;
	if (fault)
		return (
			<Action
				label="End now"
				question={`End the fault of ${process}?`}
				effect="The process works as before."
				command="endFault"
				input={{ process }}
			/>
		);
	return (
		<div class="actions">
			{FAULTS.map(({ kind, label, effect }) => (
				<Action
					key={kind}
					label={label}
					effect={effect}
					isHarmful
					question={`${label} ${process}${kind === 'kill' ? '' : ` for ${duration(forSeconds * 1_000)}`}?`}
					command="beginFault"
					input={{ process, kind, forSeconds }}
				/>
			))}
		</div>
	);
}
