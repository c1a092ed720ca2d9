import type { CallStats } from '@flotilla/opentelemetry/queries';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { linkWith, parameters } from '../state/location.ts';
import { Badge, Scroller } from './elements.tsx';
import { duration, percent, rate } from './format.ts';

/** A title and a cell. A column with a number aligns right, and sorts by it. */
export type Column<Row> = readonly [
	title: string,
	cell: (row: Row) => ComponentChildren,
	metric?: (row: Row) => number,
];

interface TableProps<Row> {
	readonly rows: readonly Row[];
	readonly columns: readonly Column<NoInfer<Row>>[];
	readonly keyOf: (row: Row) => string | number;
	/** The text instead of a table without rows. */
	readonly empty?: ComponentChildren;
	/** The number of rows before "Show all". Default: all. */
	readonly first?: number;
}

export function Table<Row>({ rows, columns, keyOf, empty, first = Infinity }: TableProps<Row>) {
	const [sortedBy, sortBy] = useState('');
	const [shown, show] = useState(first);
	if (rows.length === 0) return <p class="empty">{empty}</p>;
	const order = columns.find(([title]) => title === sortedBy)?.[2];
	const sorted = order ? rows.toSorted((a, b) => order(b) - order(a)) : rows;
	return (
		<Scroller>
			<table>
				<thead>
					<tr>
						{columns.map(([title, , numberOf]) => (
							<th
								key={title}
								class={numberOf && 'numeric'}
								aria-sort={title === sortedBy ? 'descending' : undefined}
							>
								{numberOf ? (
									<button type="button" onClick={() => sortBy(title === sortedBy ? '' : title)}>
										{title}
									</button>
								) : (
									title
								)}
							</th>
						))}
					</tr>
				</thead>
				<tbody>
					{sorted.slice(0, shown).map((row) => (
						<tr key={keyOf(row)}>
							{columns.map(([title, cell, numberOf]) => (
								<td key={title} class={numberOf && 'numeric'}>
									{cell(row)}
								</td>
							))}
						</tr>
					))}
				</tbody>
			</table>
			{rows.length > shown && (
				<div class="pager">
					<button type="button" onClick={() => show(Infinity)}>
						Show all {rows.length}
					</button>
				</div>
			)}
		</Scroller>
	);
}

/** Links to the next rows of a result, and back. */
export function Pager({ next }: { readonly next: string | undefined }) {
	return (
		<div class="pager">
			{parameters.value.cursor && (
				<a class="button" href={linkWith({})}>
					First rows
				</a>
			)}
			{next && (
				<a class="button" href={linkWith({ cursor: next })}>
					Further rows
				</a>
			)}
		</div>
	);
}

export const failedShare = ({ failed, calls }: Pick<CallStats, 'failed' | 'calls'>): number =>
	calls === 0 ? 0 : failed / calls;

export const statsColumns: readonly Column<CallStats>[] = [
	['Rate', (row) => rate(row.perSecond), (row) => row.perSecond],
	[
		'Failed',
		(row) =>
			row.failed > 0 ? (
				<Badge tone="bad">{percent(failedShare(row))}</Badge>
			) : (
				<span class="quiet">0</span>
			),
		failedShare,
	],
	['p50', (row) => duration(row.p50Ms), (row) => row.p50Ms],
	['p99', (row) => duration(row.p99Ms), (row) => row.p99Ms],
];
