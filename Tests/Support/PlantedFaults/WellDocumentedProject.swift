/// A project as its users would wish it: five languages, each documented in its own form, and pages that lead
/// somewhere.
public enum WellDocumentedProject {
    public static let project = PlantedProject([
        "README.md": readme, "LICENSE": "MIT License\n", "Makefile": makefile, "package.json": package,
        "docs/configuration.md": configuration, "docs/index.md": index, "scripts/seed.py": seed,
        "compose.yaml": "services: {}\n", "Sources/Meter/Reading.swift": swift,
        "Sources/MeterServer/Server.swift": server, "web/src/format.ts": script,
        "gateway/go.mod": "module example.org/meter/gateway\n", "gateway/store/store.go": go,
        "firmware/src/lib.rs": rust, ".env.example": "PORT=8080\n", "docs/images/overview.svg": "<svg/>\n",
    ])

    private static let readme = """
        <p align="center"><img src="docs/images/overview.svg" alt="Overview" width="400"></p>

        # Meter

        [![CI](https://ci.example.org/meter.svg)](https://ci.example.org/meter)
        [![Licence: MIT](https://img.example.org/mit.svg)](LICENSE)

        Meter collects readings of electricity meters, keeps them for ten years, and answers questions about them within
        milliseconds.

        - [Getting started](#getting-started)
        - [What it does & does not](#what-it-does--does-not)
        - [FAQ](#faq-1)

        ## Getting started

        You need Docker and Node 20.

        ```sh
        git clone https://git.example.org/meter.git
        cd meter
        cp .env.example .env      # then set PORT
        make build
        docker compose -f compose.yaml up -d
        python3 scripts/seed.py --days 30
        ./bin/meter serve
        ```

        Then open <http://localhost:8080>. Every setting is explained in
        [Configuration](docs/configuration.md#environment), and
        the order in which they apply [there too][order].

        ```console
        $ curl -s localhost:8080/readings?last=1 | jq .
        [{ "meter": 7, "watts": 230 }]
        $ npm run lint
        ```

        ## What it does & does not

        | Question | Answer |
        |---|---|
        | Tariffs? | see `tariffs` in [the settings](docs/configuration.md) |
        | Water? | [not yet](../../issues/12) |

        ```
        readings/
        ├── 2026/
        └── 2027/
        ```

        ```
        1,024 readings written, none refused
        ```

        ## FAQ

        ### FAQ

        1. Indented code is fine as well:

               make test

        ````markdown
        ```sh
        echo nested
        ```
        ````

        ## Contributing

        Run `make test` before you open a merge request.

        [order]: docs/configuration.md#the-order
        """

    private static let makefile = """
        .PHONY: build test

        build: web
        \tnpm run build

        web test:
        \tnpm test
        """
    private static let package = #"{"name": "meter", "scripts": {"build": "tsc", "lint": "eslint .", "test": "jest"}}"#
    private static let configuration = """
        ---
        title: Configuration
        sidebar: true
        ---

        # Configuration

        ## Environment

        `PORT` is the port. Back to [the start](../README.md) or [the index](./).

        ## The order

        Flags, then the environment, then the file. Code is in [Server.swift](../Sources/MeterServer/Server.swift#L4).
        """
    private static let index = "# Documentation\n\nSee [configuration](configuration) and the [site](/api/).\n"
    private static let seed = """
        #!/usr/bin/env python3
        \"\"\"Fills the store with readings.\"\"\"

        __all__ = ["Seeder", "main"]


        class Seeder:
            \"\"\"Makes readings that look real.\"\"\"

            def __init__(self, seed=0):
                self._seed = seed

            def readings(self, days, *, noise=0.1, **options):
                \"\"\"Yields readings.

                Args:
                    days (int): How many days: one reading an hour.
                    noise: Share of the value, for example:
                        0.1 is ten percent.
                    watts: Passed on.

                Returns:
                    An iterator: of dictionaries.
                \"\"\"

            def mean(self, values, weights=None):
                \"\"\"The weighted mean.

                Parameters
                ----------
                values, weights : list
                    Of equal length.

                Returns
                -------
                float
                \"\"\"


        def main():
            \"\"\"Reads the arguments and runs.

            :raises SystemExit: if they make no sense.
            \"\"\"


        def helper():
            pass
        """
    private static let swift = """
        import MeterServer

        /// One value of one meter.
        public struct Reading: Hashable, Codable, Sendable {
            /// In watts.
            public var watts: Double

            public init(watts: Double) { self.watts = watts }

            public init(from decoder: any Decoder) throws { fatalError() }

            /// The energy until another reading.
            ///
            /// - Parameters:
            ///   - other: a later one; an earlier one gives a negative value.
            ///   - price: of a kilowatt hour:
            ///     - in cents
            /// - Returns: kilowatt hours.
            public func energy(until other: Reading, price: Int = 0) -> Double { 0 }
        }

        extension Reading: CustomStringConvertible {
            public var description: String { "" }
        }
        """
    private static let server = """
        /// Answers questions about readings.
        public protocol Server {
            /// Starts to listen.
            /// - Parameter port: on every address.
            func listen(on port: UInt16) async throws
        }
        """
    private static let script = """
        /** How numbers are shown. */
        export interface Format { digits: number }

        /**
         * Shows watts.
         * @param {number} watts - the value
         * @param [options] - how
         * @param options.digits - behind the point
         * @template T
         */
        export const watts = <T extends Format>(watts: number, options?: T): string => `${watts} W`;
        """
    private static let go = """
        // Package store keeps readings.
        package store

        // ErrFull says that the disk is full.
        var ErrFull = errors.New("full")

        // Store keeps readings in files.
        type Store struct{}

        // Add appends one reading.
        func (s *Store) Add(watts float64) error { return nil }

        // String implements fmt.Stringer.
        func (s *Store) String() string { return "" }
        """
    private static let rust = """
        //! What runs on the meter.

        /// Samples of the last second.
        #[derive(Debug, Default)]
        pub struct Samples(Vec<u16>);

        impl Samples {
            /// The mean, in millivolts.
            pub fn mean(&self) -> u16 { 0 }
        }

        impl From<Vec<u16>> for Samples {
            fn from(values: Vec<u16>) -> Self { Samples(values) }
        }
        """
}
