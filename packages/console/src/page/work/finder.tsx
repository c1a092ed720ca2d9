import type { ComponentChildren } from 'preact';
import type { BulkProposal } from '../../contract.ts';
import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Card, Loaded, Notice } from '../view/elements.tsx';
import { Choice, Moment, Search, unclearFilters } from '../view/filters.tsx';
import { ServiceChoice } from '../view/service-choice.tsx';
import { Pager } from '../view/table.tsx';
import { BulkButton } from './bulk.tsx';
import { JOB_TONES, JobTable } from './queues.tsx';
import { SAGA_TONES, SagaTable } from './sagas.tsx';

/** Finds sagas by the filters in the address, and changes them in bulk. */
export function SagaFinder() {
	const { service, cursor } = parameters.value;
	const filter = filterOf({ idPrefix: parameters.value.idPrefix });
	const unclear = unclearOf(['idPrefix']);
	const loading = useQuery('sagas', { ...filter, service, cursor }, { isList: true });
	return (
		<>
			<Filters states={Object.keys(SAGA_TONES)}>
				<Search name="idPrefix" label="Id or key" hint="or its beginning" />
			</Filters>
			<Card
				title="Sagas"
				note={unclear ?? buttons('sagas', ['retry', 'compensate', 'terminate'], filter)}
			>
				<Loaded from={loading}>
					{({ rows, ...page }) => (
						<Page {...page}>
							<SagaTable rows={rows} />
						</Page>
					)}
				</Loaded>
			</Card>
		</>
	);
}

/** The same for jobs. */
export function JobFinder() {
	const { service, cursor, job, key } = parameters.value;
	const filter = filterOf({ id: job, key });
	const unclear = unclearOf(['job', 'key']);
	const loading = useQuery('jobs', { ...filter, service, cursor }, { isList: true });
	return (
		<>
			<Filters states={Object.keys(JOB_TONES)}>
				<Search name="job" label="Id" hint="the whole id" />
				<Search name="key" label="Key" hint="the whole key" />
			</Filters>
			<Card title="Jobs" note={unclear ?? buttons('jobs', ['retry', 'discard'], filter)}>
				<Loaded from={loading}>
					{({ rows, ...page }) => (
						<Page {...page}>
							<JobTable rows={rows} empty="No job matches." />
						</Page>
					)}
				</Loaded>
			</Card>
		</>
	);
}

/** Joins the filters of one list with those that both have. Leaves out the empty ones. */
function filterOf(own: Readonly<Record<string, string | undefined>>): BulkProposal['filter'] {
	const { command, state, error, sinceMs, untilMs } = parameters.value;
	const given = Object.entries({ ...own, command, state, error, sinceMs, untilMs });
	const filled = given.flatMap(([name, text]) =>
		text ? [[name, name.endsWith('Ms') ? Number(text) : text]] : [],
	);
	return { ...Object.fromEntries(filled), ...(error && { ignoreCase: true }) };
}

const SHARED_FILTERS = ['service', 'command', 'state', 'error', 'sinceMs', 'untilMs'];
const OF_THE_PAGE = ['list', 'cursor', 'minutes', 'fromMs', 'toMs'];

/** Takes the place of the bulk actions while a filter is not applied, because they would change too much. */
function unclearOf(own: readonly string[]) {
	const known = [...own, ...SHARED_FILTERS, ...OF_THE_PAGE];
	const unknown = Object.keys(parameters.value).filter((name) => !known.includes(name));
	const names = [...unclearFilters.value, ...unknown].map((name) => `“${name}”`).join(' and ');
	if (names === '') return undefined;
	return <span class="ink bad">The list ignores {names}. Correct that to act on all matches.</span>;
}

function Filters(props: {
	readonly states: readonly string[];
	readonly children: ComponentChildren;
}) {
	return (
		<search>
			{props.children}
			<ServiceChoice />
			<Search name="command" label="Command" hint="checkOut" />
			<Choice name="state" label="State" options={props.states} />
			<Search name="error" label="Error" hint="a part of it" />
			<Moment name="sinceMs" label="Created since" />
			<Moment name="untilMs" label="Created before" />
		</search>
	);
}

function buttons(
	list: BulkProposal['list'],
	actions: readonly BulkProposal['action'][],
	filter: BulkProposal['filter'],
) {
	const service = parameters.value.service || undefined;
	return (
		<div class="actions wrapped">
			{actions.map((action) => (
				<BulkButton key={action} list={list} action={action} filter={filter} service={service} />
			))}
		</div>
	);
}

interface PageProps {
	readonly next?: string | undefined;
	readonly unreachable: readonly string[];
	readonly children: ComponentChildren;
}

function Page({ next, unreachable, children }: PageProps) {
	return (
		<>
			{unreachable.length > 0 && (
				<Notice tone="warn">
					Some may be missing. No response from: {unreachable.join('; ')}.
				</Notice>
			)}
			{children}
			<Pager next={next} />
		</>
	);
}
