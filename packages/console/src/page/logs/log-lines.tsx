import type { LogLine } from '@flotilla/opentelemetry/queries';
import { useState } from 'preact/hooks';
import { linkTo } from '../state/location.ts';
import { Badge, Facts, ServiceName } from '../view/elements.tsx';
import { exactTime } from '../view/format.ts';

export const LEVEL_TONES = { debug: 'plain', info: 'plain', warn: 'warn', error: 'bad' } as const;

export function LogLines({ lines }: { readonly lines: readonly LogLine[] }) {
	return (
		<div class="log-lines">
			{lines.map((line) => (
				<Line key={line.id} line={line} />
			))}
		</div>
	);
}

function Line({
	line: { timeMs, level, service, instance, message, traceId, fields },
}: {
	readonly line: LogLine;
}) {
	const [isOpen, setOpen] = useState(false);
	const { error, ...others } = fields;
	// Ids are long and say little; the expanded line shows them.
	const rest = Object.entries(others).filter(([name]) => !name.endsWith('_id'));
	return (
		<details class="log-line" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
			<summary>
				<span class="quiet">{exactTime(timeMs)}</span>
				<span>
					<Badge tone={LEVEL_TONES[level]}>{level}</Badge>
				</span>
				<ServiceName name={service} />
				<code class="clipped">
					<b>{message}</b> <span class="ink bad">{String(error ?? '').split('\n')[0]}</span>{' '}
					{rest.map(([name, value]) => (
						<span key={name}>
							<span class="quiet">{name}=</span>
							{String(value)}{' '}
						</span>
					))}
				</code>
			</summary>
			{isOpen && (
				<Facts
					of={{
						Message: message,
						Trace: traceId && <a href={linkTo('traces', { id: traceId })}>{traceId}</a>,
						Process: instance,
						...fields,
					}}
				/>
			)}
		</details>
	);
}
