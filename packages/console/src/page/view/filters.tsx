import { signal } from '@preact/signals';
import { useLayoutEffect, useState } from 'preact/hooks';
import { change, parameters } from '../state/location.ts';
import type { Reading } from './readings.ts';

/** The labels of the filters whose text is not understood, and therefore not applied. */
export const unclearFilters = signal<readonly string[]>([]);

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
	/** A parameter that depends on this one, and is cleared with each change. */
	readonly clears?: string;
}

export function Choice({ name, label, options, usual = '', clears }: ChoiceProps) {
	const value = parameters.value[name] ?? usual;
	const texts = new Map(options.map((one) => (typeof one === 'string' ? [one, one] : one)));
	if (value !== '' && !texts.has(value)) texts.set(value, value);
	return (
		<label class="field">
			{label}
			<select
				value={value}
				onChange={({ currentTarget }) =>
					change({ [name]: currentTarget.value, ...(clears && { [clears]: undefined }) })
				}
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

interface SearchProps extends FilterProps {
	readonly hint: string;
	/** Default: any text. */
	readonly reading?: Reading;
}

/** Applies its text on Enter, when it loses the focus, or when it is cleared. */
export function Search({ name, label, hint, reading }: SearchProps) {
	const applied = parameters.value[name] ?? '';
	const [text, setText] = useState(applied);
	const [isUnclear, setUnclear] = useState(false);
	useLayoutEffect(() => {
		setText(applied);
		setUnclear(false);
	}, [applied]);
	const apply = (typed: string): void => {
		const value = reading && typed ? reading.read(typed) : typed;
		setUnclear(value === undefined);
		if (value !== undefined) change({ [name]: value });
	};
	return (
		<label class="field">
			{label}
			<input
				type="search"
				placeholder={hint}
				value={text}
				aria-invalid={isUnclear}
				onInput={({ currentTarget: { value } }) => {
					setText(value);
					if (value === '') apply(value);
				}}
				onChange={({ currentTarget }) => apply(currentTarget.value.trim())}
			/>
			{isUnclear && <Complaint label={label} advice={reading?.advice} />}
		</label>
	);
}

/** A local date and time. The address holds it in milliseconds since 1970. */
export function Moment({ name, label }: FilterProps) {
	const applied = parameters.value[name] || undefined;
	const ms = Number(applied);
	const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toJSON()?.slice(0, 16);
	// A date without a time has no value, and causes no `change`.
	const [isPartial, setPartial] = useState(false);
	const check = ({ currentTarget }: { currentTarget: HTMLInputElement }): void =>
		setPartial(currentTarget.validity.badInput);
	const isUnclear = isPartial || (applied !== undefined && local === undefined);
	return (
		<label class="field">
			{label}
			<input
				type="datetime-local"
				value={local ?? ''}
				aria-invalid={isUnclear}
				onKeyUp={check}
				onBlur={check}
				onChange={(event) => {
					const { value } = event.currentTarget;
					check(event);
					change({ [name]: value && Date.parse(value) });
				}}
			/>
			{isUnclear && <Complaint label={label} advice="Give a date and a time." />}
		</label>
	);
}

function Complaint({
	label,
	advice,
}: {
	readonly label: string;
	readonly advice: string | undefined;
}) {
	useLayoutEffect(() => {
		unclearFilters.value = [...unclearFilters.peek(), label];
		return () => {
			unclearFilters.value = unclearFilters.peek().filter((one) => one !== label);
		};
	}, [label]);
	return (
		<span class="complaint ink bad" role="alert">
			{advice}
		</span>
	);
}
