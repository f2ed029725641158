import PlantedFaults
import TestSupport
import Testing

@testable import AnalysisKit
@testable import CodeAgents

@Suite("Public symbols")
struct PublicSymbolTests {
    /// `+` before what is documented.
    private func symbols(_ path: String, _ text: String) -> [String] {
        PublicSymbolFinder.symbols(in: file(path, text)).map {
            "\($0.documentation == nil ? "-" : "+")\($0.kind.rawValue) \($0.qualifiedName)"
        }
    }

    @Test("of Swift: public and open, what protocols and public extensions say, but nothing inside of functions")
    func swift() {
        let text = """
            /// A stack.
            @frozen
            public struct Stack<Element>: Sequence where Element: Hashable {
                /// How many.
                @inlinable public private(set) var count: Int { get { items.prefix(3).count } set {} }
                var items: [Element] = []
                public let first = [1].map { $0 }.first
                /// Takes one off.
                public mutating func pop<T>(
                    _ type: T.Type, // the type
                    at index: Int = 0
                ) async throws -> [T: (Int, String)]
                where T: Hashable { func inner() {} ; return [:] }
                public static func == (left: Self, right: Self) -> Bool { true }
                struct Hidden { public func a() {} }
                public enum Kind { case open, `public`(Int)
                    public func b() {} }
            }
            public protocol Shape { func area() -> Double ; associatedtype Unit
                var name: String { get } }
            public extension Shape { func twice() -> Double { 2 * area() } ; private func c() {} }
            extension Stack: Codable { public func encode(to encoder: Int) {} }
            /** Old. */
            public typealias Pile = Stack
            func d() {}
            @available(*, deprecated, renamed: "Stack") public typealias Heap = Stack
            public func _internal() {}
            """
        #expect(
            symbols("a.swift", text) == [
                "+type Stack", "+value Stack.count", "-value Stack.first", "+function Stack.pop", "-function Stack.==",
                "-type Stack.Kind", "-function Stack.Kind.b", "-type Shape", "-function Shape.area",
                "-value Shape.name",
                "-function Shape.twice", "-function Stack.encode", "+type Pile",
            ])
        let pop = PublicSymbolFinder.symbols(in: file("a.swift", text))[3]
        #expect(pop.parameters.map(\.name) == ["type", "index"] && pop.parameters.map(\.label) == [nil, "at"])
        #expect(pop.parameters[1].hasDefault && pop.result == "[T: (Int, String)]")
        #expect(pop.traits == [.throwing, .asynchronous, .generic, .mutating])
        #expect(pop.signature.hasPrefix("func pop<T>( _ type: T.Type, at index: Int = 0 ) async throws"))
    }

    @Test("of Python: names without an underscore outside of functions, or what __all__ lists")
    func python() {
        let text = """
            import os

            class Store(Base):
                '''Keeps things.'''

                @property
                def size(self) -> int:
                    "How many."
                @size.setter
                def size(self, value): pass
                def get(self, key, *rest, strict=False):
                    def inner(): pass
                    return {
                "a": 1 }
                def _private(self): pass
                class Error(Exception): pass

            async def load(path: str = "a,b") -> dict[str, int]:
                \"\"\"Loads.\"\"\"
            def _hidden():
                class Inner: pass
            """
        #expect(
            symbols("a.py", text) == [
                "+type Store", "+value Store.size", "-function Store.get", "-type Store.Error", "+function load",
            ])
        #expect(symbols("a.py", "__all__ = ['b']\ndef a(): pass\ndef b(): pass\n") == ["-function b"])
    }

    @Test("of JavaScript and TypeScript: what a module exports, however it says so")
    func script() {
        let text = """
            /** Adds. */
            export function add(a: number, { b, c }: Options): { sum: number } { return { sum: a }; }
            /** Loads. */
            // eslint-disable-next-line
            export const load = async <T,>(url: string): Promise<T> => { const x = 1; };
            function hidden() {}
            function later(x) {}
            /** A cart. */
            @Component({ a: 1 })
            export default class Cart extends Base {
              private rows = [];
              total = compute(1);
              constructor(private readonly store: Store) { super(); }
              /** Sums. */
              async sum(round = true): Promise<number> { if (round) { return 1; } }
              #secret() {}
              get size() { return 1; }
              clear() {}
            }
            export type Row = { a: string };
            export { later };
            """
        #expect(
            symbols("a.ts", text) == [
                "+function add", "+function load", "-function later", "+type Cart", "+function Cart.sum",
                "-function Cart.clear",
                "-type Row",
            ])
        let common =
            "/** A. */\nfunction a() {}\nconst b = 1;\nexports.c = function (x) {};\nmodule.exports = { a, b };\n"
        #expect(symbols("a.js", common) == ["+function a", "-value b", "-function c"])
    }

    @Test("of Go, Rust and Java, each by its own rule")
    func others() {
        let go = """
            // Package store keeps things.
            package store

            // Store keeps.
            type Store struct { Name string }

            // Get gets.
            func (s *Store) Get(key, name string, n int) (string, error) { return "", nil }
            func (s *hidden) Get() {}

            func New() *Store { return nil }

            //go:generate x
            func Old() {}

            // Limits.
            const (
            	Most = 1
            	least = 2
            )
            """
        #expect(
            symbols("a.go", go) == [
                "+type Store", "+function Store.Get", "-function New", "-function Old", "+value Most",
            ])
        #expect(symbols("a.go", "package main\nfunc Run() {}\n") == [])
        let rust = """
            //! A crate.
            /// Keeps.
            #[derive(Debug)]
            pub struct Store<'a> { pub name: &'a str }
            impl<'a> Store<'a> {
                /// New.
                pub const fn new(name: &'a str) -> Self { Store { name } }
                pub(crate) fn inner(&self) {}
                pub async fn load(&self) -> Result<(), Error> where Self: Sized { Ok(()) }
            }
            impl fmt::Display for Store<'_> { pub fn fmt(&self) {} }
            pub trait Shape { fn area(&self) -> f64; }
            #[cfg(test)]
            mod tests { pub fn helper() {} }
            pub mod open { pub fn a() {} }
            """
        #expect(
            symbols("a.rs", rust) == [
                "+type Store", "+function Store.new", "-function Store.load", "-type Shape", "-function Shape.area",
                "-function open.a",
            ])
        let java = """
            package a;
            import java.util.*;
            /** Keeps. */
            @Entity(name = "store")
            public class Store<T extends Object> implements Shape {
                public static final int MOST = compute(1);
                private final Map<String, List<T>> rows = new HashMap<>() { public void a() {} };
                public Store(int size) { }
                /** Finds. */
                public <R> List<R> find(String key, int... places) throws IOException { return null; }
                @Override public String toString() { return ""; }
                void hidden() {}
                public void clear() {}
                public enum Kind { A(1), B { public void x() {} }; public int code() { return 1; } }
            }
            interface Shape { double area(); }
            """
        #expect(
            symbols("A.java", java) == [
                "+type Store", "-value Store.MOST", "-initialiser Store.Store", "+function Store.find",
                "-function Store.toString",
                "-function Store.clear", "-type Store.Kind", "-function Store.Kind.code",
            ])
    }

    @Test("no text, however broken or deep, keeps the finder from its end", .timeLimit(.minutes(2)))
    func anyText() {
        let pieces = [
            "public ", "func f(", "struct A {", "}", ")", "def f(", ":\n", "\n  ", "class B ", "export ", "@X(",
            "impl<", "> ",
            "type T ", "= ", "{", "pub fn g", "//a\n", "\"", "package p\n", "extension C: ", "interface D {", "async ",
            "#[", "var x",
        ]
        let seed = UInt64.random(in: 0...UInt64.max)
        var generator = SeededGenerator(seed: seed)
        for round in 0..<1_500 {
            let text = (0..<Int.random(in: 1...60, using: &generator)).compactMap { _ in
                pieces.randomElement(using: &generator)
            }.joined()
            for ending in ["swift", "py", "ts", "go", "rs", "java"] {
                let source = file("a.\(ending)", text)
                for symbol in PublicSymbolFinder.symbols(in: source) {
                    #expect(symbol.offset < source.bytes.count, "seed \(seed), round \(round)")
                }
            }
        }
        let deep = String(repeating: "public struct A {\n", count: 20_000)
        #expect(
            PublicSymbolFinder.symbols(in: file("a.swift", deep + String(repeating: "}", count: 20_000))).count == 17)
    }
}
