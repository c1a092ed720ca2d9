// The internal names that load the contracts of the operator API, and Zod with them.

export {
	describeOperations,
	type InputField,
	inputFields,
	parseInput,
	tableOfItems,
} from './admin/command-line.ts';
