import { loadProducts } from '../catalogue/load-products.ts';
import { ProductLine } from '../catalogue/product-line.tsx';
import { sales } from '../connection/clients.ts';
import { useLoaded } from '../connection/loaded.ts';
import { FailureNotice } from '../design/notice.tsx';
import { counted, money } from '../design/numbers.ts';

async function loadPopular(signal: AbortSignal) {
	const { products: sold } = await sales.popular(undefined, { signal });
	const skus = sold.map(({ sku }) => sku);
	const products = await loadProducts(skus, signal);
	return sold.flatMap(({ sku, pieces }) => {
		const product = products.get(sku);
		return product === undefined ? [] : [{ ...product, pieces }];
	});
}

export function PopularProducts() {
	const { value, failure, retry } = useLoaded(loadPopular, '');
	return (
		<>
			<ul class="lines" aria-label="Popular products" aria-busy={value === undefined}>
				{value?.map(({ sku, name, price, pieces }) => (
					<ProductLine key={sku} sku={sku} name={name} detail={`${counted(pieces, 'piece')} sold`}>
						<p class="price">{money(price.amountMinor)}</p>
					</ProductLine>
				))}
			</ul>
			{value?.length === 0 && <p class="lead">Nothing is sold yet.</p>}
			<FailureNotice failure={failure} onRetry={retry} />
		</>
	);
}
