import type { Product } from '@shop/contracts';
import { quantityOf } from '../basket/basket.ts';
import { addToBasket, basket } from '../basket/kept-basket.ts';
import { products } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { type List, listLength, loadList, ShowMore } from '../design/list.tsx';
import { FailureNotice } from '../design/notice.tsx';
import { counted, money, stock } from '../design/numbers.ts';
import { Page } from '../layout/page.tsx';
import { ProductPicture } from './product-line.tsx';

interface Search {
	readonly query: string;
	/** Empty for all categories. */
	readonly category: string;
}

export function catalogueAddress({ query, category }: Search): string {
	const filled = Object.entries({ query, category }).filter(([, value]) => value !== '');
	return filled.length === 0 ? '/' : `/?${new URLSearchParams(filled)}`;
}

/** The last list, so that going back from a product shows it immediately. */
let last: { readonly key: string; readonly list: List<Product> } | undefined;

export function CatalogueView({ query, category }: Search) {
	const length = listLength();
	const key = JSON.stringify([query, category, length]);
	const { value, failure, retry } = useLoaded(async (signal) => {
		const wanted = { query: query || undefined, category: category || undefined };
		const list = await loadList(length, (page) =>
			products.search({ ...wanted, ...page }, { signal, consistency: 'eventual' }),
		);
		last = { key, list };
		return list;
	}, key);
	const list = value ?? (last?.key === key && !failure ? last.list : undefined);
	const title = category || 'All products';
	return (
		<Page title={query === '' ? title : `Results for “${query}”`} class="catalogue">
			<Categories query={query} category={category} />
			<div>
				<p class="fine" role="status">
					{list && `${list.nextCursor ? 'First ' : ''}${counted(list.items.length, 'product')}`}
				</p>
				<ul class="tiles" aria-label="Products" aria-busy={list === undefined}>
					{list?.items.map((product) => (
						<Tile key={product.sku} product={product} />
					))}
				</ul>
				{list?.items.length === 0 && <p class="lead">No product matches “{query}”.</p>}
				<ShowMore list={list} />
				<FailureNotice failure={failure} onRetry={retry} />
			</div>
		</Page>
	);
}

/** Links that narrow the search to one category. */
function Categories({ query, category }: Search) {
	const { value } = useLoaded(
		(signal) => products.categories(undefined, { signal, consistency: 'eventual' }),
		'',
	);
	const names = value?.categories.map(({ name }) => name) ?? [];
	return (
		<nav class="categories" aria-label="Categories">
			<a href="/popular">Popular</a>
			{['', ...names].map((name) => (
				<a
					key={name}
					href={catalogueAddress({ query, category: name })}
					aria-current={name === category ? 'true' : undefined}
				>
					{name || 'All'}
				</a>
			))}
		</nav>
	);
}

function Tile({ product }: { readonly product: Product }) {
	const { sku, name, price, available } = product;
	const isGone = quantityOf(basket.value, sku) >= available;
	return (
		<li class="tile">
			<ProductPicture sku={sku} name={name} />
			<h2>
				<a href={`/products/${sku}`}>{name}</a>
			</h2>
			<p class="fine">{available <= 10 && stock(available)}</p>
			<p class="price">{money(price.amountMinor)}</p>
			<button
				type="button"
				class="button"
				aria-disabled={isGone}
				aria-label={`Add ${name} to basket`}
				onClick={() => !isGone && addToBasket(product)}
			>
				Add
			</button>
		</li>
	);
}
