import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Choice } from '../view/filters.tsx';

/** Filters for a service and one of its operations. */
export function OperationChoice() {
	const { service } = parameters.value;
	const options = { inRange: true, everyMs: 10_000 };
	const processes = useQuery('processes', {}, options).value?.rows ?? [];
	const operations = useQuery('operations', { service }, options).value?.rows ?? [];
	return (
		<>
			<Choice
				name="service"
				label="Service"
				options={processes.flatMap((row) => row.services).sort()}
			/>
			<Choice
				name="operation"
				label="Operation"
				options={operations.map((row) => row.operation).sort()}
			/>
		</>
	);
}
