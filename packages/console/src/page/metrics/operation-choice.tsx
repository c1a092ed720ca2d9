import { useQuery } from '../state/api.ts';
import { parameters } from '../state/location.ts';
import { Choice } from '../view/filters.tsx';
import { ServiceChoice } from '../view/service-choice.tsx';

/** Filters for a service and one of its operations. */
export function OperationChoice() {
	const { service } = parameters.value;
	const options = { inRange: true, everyMs: 10_000 };
	const operations = useQuery('operations', { service }, options).value?.rows ?? [];
	return (
		<>
			<ServiceChoice />
			<Choice
				name="operation"
				label="Operation"
				options={operations.map((row) => row.operation).sort()}
			/>
		</>
	);
}
