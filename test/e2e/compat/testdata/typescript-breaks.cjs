// Prints each change between two directories of declarations of the package coordsvc that breaks a program.
const [tools, releasedDir, currentDir] = process.argv.slice(2);
const ts = require(`${tools}/typescript`);

const options = { strict: true, target: ts.ScriptTarget.ES2022, types: ["node"], typeRoots: [`${tools}/@types`] };
const host = ts.createCompilerHost(options);
// A private member makes a class incompatible with every other, also with its own copy.
host.readFile = (file) => ts.sys.readFile(file)?.replace(/^\s*(#private;|private (?!constructor).*)$/gm, "");
const indexes = [releasedDir, currentDir].map((dir) => `${dir}/index.d.ts`);
const program = ts.createProgram(indexes, options, host);
const checker = program.getTypeChecker();

function exportsOf(index) {
  const module = checker.getSymbolAtLocation(program.getSourceFile(index));
  return new Map(checker.getExportsOfModule(module).map((symbol) => [symbol.name, checker.getAliasedSymbol(symbol)]));
}

const members = (symbol) => checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)).map((m) => m.name);

// Programs receive functions and classes, so the new must pass as the old. They create values of the other types, so
// the old must pass as the new.
function compatible(released, current) {
  if (released.flags & ts.SymbolFlags.Value) {
    return checker.isTypeAssignableTo(checker.getTypeOfSymbol(current), checker.getTypeOfSymbol(released));
  }
  return checker.isTypeAssignableTo(checker.getDeclaredTypeOfSymbol(released), checker.getDeclaredTypeOfSymbol(current));
}

const [releasedExports, currentExports] = indexes.map(exportsOf);
for (const [name, released] of releasedExports) {
  const current = currentExports.get(name);
  if (!current) {
    console.log(`${name} was removed`);
    continue;
  }
  for (const member of members(released)) {
    if (!members(current).includes(member)) console.log(`${name}.${member} was removed`);
  }
  if (!compatible(released, current)) console.log(`${name} has an incompatible type`);
}
