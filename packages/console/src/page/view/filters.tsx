import { useLayoutEffect, useState } from 'preact/hooks';
import { change, parameters } from '../state/location.ts';

interface FilterProps {
	/** The parameter of the address that it sets. */
	readonly name: string;
	readonly label: string;
}

interface ChoiceProps extends FilterProps {
	/** Values, or values with their texts. */
	readonly options: readonly (string | readonly [string, string])[];
	/** The value while the address has none. Default: "All". */
	readonly usual?: string;
}

export function Choice({ name, label, options, usual = '' }: ChoiceProps) {
	const value = parameters.value[name] ?? usual;
	const texts = new Map(options.map((one) => (typeof one === 'string' ? [one, one] : one)));
	if (value !== '' && !texts.has(value)) texts.set(value, value);
	return (
		<label class="field">
			{label}
			<select
				value={value}
				onChange={({ currentTarget }) => change({ [name]: currentTarget.value })}
			>
				{usual === '' && <option value="">All</option>}
				{[...texts].map(([one, text]) => (
					<option key={one} value={one}>
						{text}
					</option>
				))}
			</select>
		</label>
	);
}

/** Applies its text on Enter, when it loses the focus, or when it is cleared. */
export function Search({ name, label, hint }: FilterProps & { readonly hint: string }) {
	const applied = parameters.value[name] ?? '';
	const [text, setText] = useState(applied);
	useLayoutEffect(() => setText(applied), [applied]);
	return (
		<label class="field">
			{label}
			<input
				type="search"
				placeholder={hint}
				value={text}
				onInput={({ currentTarget: { value } }) => {
					setText(value);
					if (value === '') change({ [name]: value });
				}}
				onChange={({ currentTarget }) => change({ [name]: currentTarget.value.trim() })}
			/>
		</label>
	);
}

/** A local date and time. The address holds it in milliseconds since 1970. */
export function Moment({ name, label }: FilterProps) {
	const ms = Number(parameters.value[name]);
	const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
	return (
		<label class="field">
			{label}
			<input
				type="datetime-local"
				value={local.toJSON()?.slice(0, 16) ?? ''}
				onChange={({ currentTarget: { value } }) => change({ [name]: value && Date.parse(value) })}
			/>
		</label>
	);
}
