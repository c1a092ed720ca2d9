import { useQuery } from '../state/api.ts';
import { Choice } from './filters.tsx';

/** A filter with the services of the map, which include the gateway. */
export function ServiceChoice() {
	const nodes = useQuery('map', {}, { inRange: true, everyMs: 10_000 }).value?.nodes ?? [];
	const names = nodes.filter(({ kind }) => kind !== 'database').map(({ name }) => name);
	return <Choice name="service" label="Service" options={names.sort()} clears="operation" />;
}
