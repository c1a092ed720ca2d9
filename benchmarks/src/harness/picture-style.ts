/** The CSS of the charts in the documents, in light and dark. */
export const pictureStyle = `text{font:12px ui-sans-serif,system-ui,sans-serif;fill:#1c2330}.paper{fill:#fff}
.title{font-size:14px;font-weight:600}.end{text-anchor:end}.middle{text-anchor:middle}.grid{stroke:#e1e5ec}
path{fill:none;stroke-width:2;stroke-linejoin:round}.dashed{stroke-dasharray:5 4;stroke-width:1}
.grey{stroke:#7a8494}.blue{stroke:#2f5fd0}.amber{stroke:#d99a1c}
@media (prefers-color-scheme:dark){text{fill:#e4e8f0}.paper{fill:#14181f}.grid{stroke:#2a313d}.blue{stroke:#7ea2ff}}`;
