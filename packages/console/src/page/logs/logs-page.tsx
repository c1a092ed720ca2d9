import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Card, Loaded } from '../view/elements.tsx';
import { Choice, Search } from '../view/filters.tsx';
import { wholeTraceId } from '../view/readings.ts';
import { ServiceChoice } from '../view/service-choice.tsx';
import { Pager } from '../view/table.tsx';
import { LogLines } from './log-lines.tsx';

export function LogsPage() {
	const { text, level, service, traceId, cursor } = parameters.value;
	const loading = useQuery(
		'logs',
		{ text, level, service, traceId, cursor, limit: 100 },
		{ inRange: !traceId, isList: true, everyMs: 1_000 },
	);
	return (
		<>
			<search>
				<Search name="text" label="Text" hint="words in the message or its fields" />
				<Choice name="level" label="Lowest level" options={['info', 'warn', 'error']} />
				<ServiceChoice />
				<Search
					name="traceId"
					label="Trace id"
					hint="32 hexadecimal digits"
					reading={wholeTraceId}
				/>
			</search>
			<Card title="Newest lines" note="The list does not update while a line is open">
				<Loaded from={loading}>
					{({ rows, next }) => (
						<>
							{rows.length > 0 ? (
								<LogLines lines={rows.toSorted((a, b) => b.timeMs - a.timeMs)} />
							) : (
								<p class="empty">No line matches in this time.</p>
							)}
							<Pager next={next} />
						</>
					)}
				</Loaded>
			</Card>
		</>
	);
}
