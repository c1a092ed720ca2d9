import type { JSX } from 'preact';
import type { Failure } from '../connection/failure.ts';

type FieldProps = JSX.IntrinsicElements['input'] & {
	readonly id: string;
	readonly label: string;
	readonly failure: Failure | undefined;
};

export function Field({ label, failure, ...input }: FieldProps) {
	const problem = failure?.fields?.[input.id];
	const problemId = `${input.id}-problem`;
	return (
		<div class="field">
			<label for={input.id}>{label}</label>
			<input {...input} name={input.id} aria-invalid={!!problem} aria-describedby={problemId} />
			<p id={problemId} class="problem">
				{problem && `${label} ${problem}.`}
			</p>
		</div>
	);
}
