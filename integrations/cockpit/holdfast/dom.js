// Describes elements as values, and changes the document only where they differ. The page is redrawn twice a
// second, and focus, selection and a screen reader's place have to survive that. Text is never parsed as HTML.

const SVG = "http://www.w3.org/2000/svg";

/** Describes an element. A child that is false or null keeps its place, so that its siblings are not rebuilt. */
export function h(tag, props, ...children) {
    const described = children.flat(Infinity).map(child => child?.tag ? child : { text: asText(child) });
    return { tag, props: props ?? {}, children: described };
}

function asText(value) {
    return value === false || value === null || value === undefined ? "" : String(value);
}

/** Makes the children of `parent` look like `content`. */
export function show(parent, ...content) {
    updateChildren(parent, h("", null, content).children);
}

function updateChildren(parent, children) {
    const identity = (description, index) => `${description.tag} ${description.props?.key ?? index}`;
    const former = new Map([...parent.childNodes].map(element => [element.identity, element]));
    const wanted = children.map((child, index) => {
        const name = identity(child, index);
        const element = former.get(name) ?? create(parent, child);
        former.delete(name);
        element.identity = name;
        update(element, child);
        return element;
    });
    for (const element of former.values()) element.remove();
    let next = parent.firstChild;
    for (const element of wanted) {
        if (element === next) next = next.nextSibling;
        else parent.insertBefore(element, next);
    }
}

function create(parent, { tag }) {
    if (!tag) return document.createTextNode("");
    return tag === "svg" || parent.namespaceURI === SVG ? document.createElementNS(SVG, tag) : document.createElement(tag);
}

function update(element, { tag, text, props, children }) {
    if (!tag) {
        if (element.data !== text) element.data = text;
        return;
    }
    // A list needs its options before it takes a value.
    updateChildren(element, children);
    const former = element.props ?? {};
    for (const name of Object.keys({ ...former, ...props })) {
        const value = props[name];
        if (name === "key" || value === former[name]) continue;
        if (name.startsWith("on") || name === "value" || name === "checked") element[name] = value ?? null;
        else if (value === false || value === null || value === undefined) element.removeAttribute(name);
        else element.setAttribute(name, value === true ? "" : value);
    }
    element.props = props;
}
