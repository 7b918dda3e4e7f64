import java.io.File;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.analysis.IBundleCoverage;
import org.jacoco.core.analysis.IClassCoverage;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.ICoverageNode;
import org.jacoco.core.data.ExecutionData;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.tools.ExecFileLoader;
import org.jacoco.report.DirectorySourceFileLocator;
import org.jacoco.report.FileMultiReportOutput;
import org.jacoco.report.IReportVisitor;
import org.jacoco.report.MultiSourceFileLocator;
import org.jacoco.report.html.HTMLFormatter;

/**
 * Writes JaCoCo's HTML report, and prints a table of the packages. The arguments are JaCoCo's file
 * of counts, the report's folder, and the folders of the Maven modules.
 */
public final class CoverageReport {
    private static final String ROW = "%-32s %22s %22s%n";
    private static final int TAB_WIDTH = 4;

    private CoverageReport() {}

    public static void main(String[] arguments) throws IOException {
        ExecFileLoader file = new ExecFileLoader();
        file.load(new File(arguments[0]));
        List<File> modules = Stream.of(arguments)
                .skip(2)
                .map(File::new)
                .filter(folder -> new File(folder, "src").exists())
                .toList();
        ExecutionDataStore counts = mergeByName(file.getExecutionDataStore(), modules);
        IBundleCoverage all = analyze(counts, modules).getBundle("Tollgate");

        IReportVisitor html = new HTMLFormatter().createVisitor(new FileMultiReportOutput(new File(arguments[1])));
        html.visitInfo(file.getSessionInfoStore().getInfos(), counts.getContents());
        html.visitBundle(all, sources(modules));
        html.visitEnd();

        System.out.printf(ROW, "package", "lines", "branches");
        all.getPackages().stream()
                .filter(ICoverageNode::containsCode)
                .sorted(Comparator.comparing(ICoverageNode::getName))
                .forEach(CoverageReport::print);
        print(all);
    }

    /**
     * JaCoCo knows a class by its checksum, so its own report would drop the copies that the shaded
     * jar and LivesIT rewrite. Those only call other names, and have the same branches.
     */
    private static ExecutionDataStore mergeByName(ExecutionDataStore counts, List<File> modules) throws IOException {
        ExecutionDataStore merged = new ExecutionDataStore();
        for (IClassCoverage compiled : analyze(counts, modules).getClasses()) {
            for (ExecutionData copy : counts.getContents()) {
                if (copy.getName().equals(compiled.getName())) {
                    merged.put(new ExecutionData(compiled.getId(), compiled.getName(), copy.getProbes()));
                }
            }
        }
        return merged;
    }

    private static CoverageBuilder analyze(ExecutionDataStore counts, List<File> modules) throws IOException {
        CoverageBuilder coverage = new CoverageBuilder();
        Analyzer analyzer = new Analyzer(counts, coverage);
        for (File module : modules) {
            analyzer.analyzeAll(new File(module, "target/classes"));
        }
        return coverage;
    }

    private static MultiSourceFileLocator sources(List<File> modules) {
        MultiSourceFileLocator sources = new MultiSourceFileLocator(TAB_WIDTH);
        for (File module : modules) {
            for (String folder : List.of("src/main/java", "src/main/java8")) {
                sources.add(new DirectorySourceFileLocator(new File(module, folder), "UTF-8", TAB_WIDTH));
            }
        }
        return sources;
    }

    private static void print(ICoverageNode node) {
        String name = node.getName().replace('/', '.');
        System.out.printf(ROW, name, share(node.getLineCounter()), share(node.getBranchCounter()));
    }

    private static String share(ICounter counter) {
        if (counter.getTotalCount() == 0) {
            return "-";
        }
        return String.format(Locale.ROOT, "%.1f %% of %5d", 100 * counter.getCoveredRatio(), counter.getTotalCount());
    }
}
