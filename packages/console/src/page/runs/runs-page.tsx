import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Card, Loaded, Notice } from '../view/elements.tsx';
import { Choice } from '../view/filters.tsx';
import { duration, time } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { Comparison, type Run } from './comparison.tsx';

export function RunsPage() {
	return <Loaded from={useQuery('runs', {})}>{({ rows }) => <Runs runs={rows} />}</Loaded>;
}

function Runs({ runs }: { readonly runs: readonly Run[] }) {
	const after = runs.find(({ id }) => id === parameters.value.after) ?? runs[0];
	const before =
		runs.find(({ id }) => id === parameters.value.before) ??
		runs.find((run) => run !== after && run.app === after?.app);
	const options = runs.map(({ id, app, firstMs }) => [id, `${app}, ${time(firstMs)}`] as const);
	return (
		<>
			{before && after ? (
				<>
					<search>
						<Choice name="before" label="Before" usual={before.id} options={options} />
						<Choice name="after" label="After" usual={after.id} options={options} />
					</search>
					<Comparison before={before} after={after} />
				</>
			) : (
				<Notice tone="plain">Each start of the app is a run. Start it again to compare two.</Notice>
			)}
			<Card title="All runs">
				<Table
					rows={runs}
					first={10}
					keyOf={({ id }) => id}
					empty="No app has started yet."
					columns={[
						['Began', (run) => time(run.firstMs)],
						['App', (run) => run.app],
						['Id', (run) => <code class="quiet">{run.id}</code>],
						['Processes', (run) => run.processes, (run) => run.processes],
						[
							'Duration',
							(run) => duration(run.lastMs - run.firstMs),
							(run) => run.lastMs - run.firstMs,
						],
					]}
				/>
			</Card>
		</>
	);
}
