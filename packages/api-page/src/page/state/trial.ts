import { type Signal, signal } from '@preact/signals';
import type { Api, Operation } from '../../document/api.ts';
import { exampleOf } from '../../document/example.ts';
import { listOf } from '../../document/json.ts';
import { flatten } from '../../document/schema.ts';
import { type Inputs, keyOf } from '../request/request.ts';
import { Sender } from './sender.ts';

/** The form of an operation and its last response. Kept while the page is open. */
export class Trial {
	readonly inputs: Signal<Inputs>;
	readonly sender: Sender = new Sender();
	/** Whether the visitor tried to send. From then on, the form shows validation errors. */
	readonly wasTried: Signal<boolean> = signal(false);
	/** The generated example for the body. */
	readonly example: string;

	constructor(operation: Operation, api: Api) {
		const { body, parameters } = operation;
		const example = body && exampleOf(body.schema, api.document);
		this.example = example === undefined ? '' : JSON.stringify(example, null, 2);
		const values = Object.fromEntries(
			parameters.map((one) => {
				const [given = ''] = one.isRequired
					? listOf(flatten(one.schema, api.document).examples)
					: [];
				return [keyOf(one), one.constant ?? String(given)];
			}),
		);
		this.inputs = signal({ values, body: this.example });
	}

	set(key: string, value: string): void {
		const { values, body } = this.inputs.value;
		this.inputs.value = { values: { ...values, [key]: value }, body };
	}

	setBody(body: string): void {
		this.inputs.value = { ...this.inputs.value, body };
	}
}

const trials = new Map<string, Trial>();

/** Returns the form of an operation as the visitor left it. */
export function trialOf(operation: Operation, api: Api): Trial {
	let trial = trials.get(operation.id);
	if (trial === undefined) {
		trial = new Trial(operation, api);
		trials.set(operation.id, trial);
	}
	return trial;
}
